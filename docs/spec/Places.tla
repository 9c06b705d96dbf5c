------------------------------- MODULE Places -------------------------------
(* Places of a queue for side effects, with time. See README.md.              *)
(* A service that finishes each call within keptFor never sees more than      *)
(* Running at a time, whatever nodes die and are replaced.                    *)
(* One process is modelled in full. The others, its successor among them,     *)
(* take any place that is free and call the service for as long as they have  *)
(* it. So the bound holds only if each call of this process has a place of    *)
(* its own, and that is true of every process if it is true of one.           *)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS
  Running,    \* the queue's limit
  KeptFor,    \* in units of time; even
  Takes,      \* the service finishes a call so long after its body began, at the latest
  Asks,       \* how many questions the process asks
  Lag,        \* how many events it may have yet to apply
  Snapshots,  \* a snapshot may take the place of those events
  Before,     \* the silence of another queue that the process has just used; 0 if there is none
  Leaps,      \* by how many units the group's clock may get ahead of real time
  Swallows,   \* an interrupted body may return as if nothing had happened
  Off         \* rules switched off
On(rule) == rule \notin Off

VARIABLES
  waiting, has,  \* replicated state: the process's questions without a place, and with one
  late,       \* replicated state: its places that came late, while it has not been heard since
  others,     \* replicated state: how many places other processes have
  seen,       \* replicated state: age of the process's last sign of life
  sent,       \* commands under way. They are applied in any order, late or never
  events,     \* what is committed, and the process has not applied
  place,      \* what the process knows of each question
  began,      \* age of the body that has the place
  lent,       \* the places that it may pass on
  heard,      \* age of its last sign of life that it has applied
  allowed,    \* the silence after which it expects to lose places
  dead,
  calls,      \* how many calls of this process the service is working on, by age
  leaps       \* how many are left
state == <<waiting, has, late, others, seen>>
process == <<place, began, lent, heard, allowed, dead>>
vars == <<state, sent, events, process, calls, leaps>>

Number == 1..Asks
Max(a, b) == IF a > b THEN a ELSE b
Old(age, cap) == IF age < cap THEN age + 1 ELSE cap
Silence == IF On("silence") THEN (KeptFor \div 2) * 3 ELSE KeptFor
Third(silence) == IF On("silence") THEN silence \div 3 ELSE silence \div 2
Stale == Third(Max(Silence, Before)) + 1
Msg(kind, n) == [kind |-> kind, n |-> n]      \* n is a question's number; of "seen", an age
Begun(i) == place[i] \in {"runs", "kept"}
Unbegun == {i \in Number : place[i] \in {"asked", "late", "given"}}

Init ==
  /\ waiting = {} /\ has = {} /\ late = {} /\ others = 0 /\ seen = 0
  /\ sent = {} /\ events = <<>>
  /\ place = [i \in Number |-> "new"] /\ began = [i \in Number |-> 0] /\ lent = {}
  /\ heard = (IF Before = 0 THEN Stale ELSE 0) /\ allowed = (IF Before = 0 THEN Silence ELSE Before)
  /\ dead = FALSE /\ calls = [age \in 0..Takes - 1 |-> 0] /\ leaps = Leaps

-----------------------------------------------------------------------------
(* Time. A call takes as long as it may, unless its body returns before.      *)
Tick ==
  /\ seen' = Old(seen, Silence) /\ heard' = Old(heard, Stale)
  /\ events' = [k \in DOMAIN events |-> IF events[k].kind = "seen" THEN Msg("seen", Old(events[k].n, Stale)) ELSE events[k]]
  /\ began' = [i \in Number |-> IF Begun(i) THEN Old(began[i], Max(KeptFor, Takes)) ELSE 0]
  /\ calls' = [age \in DOMAIN calls |-> IF age = 0 THEN 0 ELSE calls[age - 1]]
  /\ UNCHANGED <<waiting, has, late, others, sent, place, lent, allowed, dead, leaps>>
Leap ==             \* while a body runs, a command carries the time of a clock that is ahead
  /\ \E i \in Number : Begun(i)
  /\ leaps > 0 /\ leaps' = leaps - 1 /\ seen' = Old(seen, Silence)
  /\ UNCHANGED <<waiting, has, late, others, sent, events, process, calls>>

-----------------------------------------------------------------------------
(* The applier: PlaceState. Of two signs of life or losses in a row only the  *)
(* later one is told, which permits whatever the earlier one does.            *)
Tell(event) ==
  LET last == Len(events)
      same == last > 0 /\ event.kind \notin {"given", "late"} /\ events[last].kind = event.kind
  IN events' = IF dead THEN events ELSE IF same THEN [events EXCEPT ![last] = event] ELSE Append(events, event)
(* A command that was long under way carries an old time, but the group's     *)
(* clock never goes back. So it is no older than any place that came before.  *)
Seen ==
  /\ \E age \in 0..seen : seen' = age /\ Tell(Msg("seen", IF age < Stale THEN age ELSE Stale))
  /\ late' = (IF On("confirmed") THEN {} ELSE late \cap has')
Known == waiting \cup has # {}
Room == Cardinality(has) + others < Running

AskPlace(i) ==
  /\ Msg("ask", i) \in sent /\ sent' = sent \ {Msg("ask", i)}
  /\ UNCHANGED <<has, others, process, calls, leaps>>
  /\ IF i \in waiting \cup has THEN UNCHANGED <<waiting, late, seen, events>> ELSE waiting' = waiting \cup {i} /\ Seen
Give(i) ==          \* in any order and at any time: keys, priorities, rates and pauses only choose
  /\ i \in waiting /\ (On("room") => Room)
  /\ waiting' = waiting \ {i} /\ has' = has \cup {i}
  /\ \/ Tell(Msg("given", i)) /\ UNCHANGED late       \* either, whatever LATE_THRESHOLD_MS is
     \/ Tell(Msg("late", i)) /\ late' = late \cup {i}
  /\ UNCHANGED <<others, seen, sent, process, calls, leaps>>
ReturnPlace(i) ==
  /\ Msg("back", i) \in sent /\ sent' = sent \ {Msg("back", i)}
  /\ waiting' = waiting \ {i} /\ has' = has \ {i}
  /\ IF i \in waiting \cup has /\ Known' THEN Seen ELSE late' = late \ {i} /\ UNCHANGED <<seen, events>>
  /\ UNCHANGED <<others, process, calls, leaps>>
KeepPlaces ==       \* a heartbeat may arrive at any time, or never
  /\ UNCHANGED <<waiting, has, others, sent, process, calls, leaps>>
  /\ ~dead /\ IF Known THEN Seen ELSE Tell(Msg("lost", 0)) /\ UNCHANGED <<late, seen>>
(* The leader's DueAlarm. With the rule "since" it does not matter when it    *)
(* rings, so its command is taken to be under way all the time.               *)
Alarm ==
  /\ ~On("since") /\ Known /\ seen >= Silence /\ sent' = sent \cup {Msg("lose", 0)}
  /\ UNCHANGED <<state, events, process, calls, leaps>>
LosePlaces ==
  /\ Known /\ IF On("since") THEN seen >= Silence ELSE Msg("lose", 0) \in sent
  /\ waiting' = {} /\ has' = {} /\ late' = {} /\ Tell(Msg("lost", 0)) /\ sent' = sent \ {Msg("lose", 0)}
  /\ UNCHANGED <<others, seen, process, calls, leaps>>
(* It has not answered to a late place. That may be found at any time, so the *)
(* two seconds do not matter. One command may take only some of what it has.  *)
LoseUnused ==
  /\ late # {}
  /\ \E gone \in SUBSET (waiting \cup late) \ {{}} :
       waiting' = waiting \ gone /\ has' = has \ gone /\ late' = late \ gone
  /\ Tell(Msg("unused", 0))
  /\ UNCHANGED <<others, seen, sent, process, calls, leaps>>
Others ==
  /\ \/ Room /\ others' = others + 1
     \/ others > 0 /\ others' = others - 1
  /\ UNCHANGED <<waiting, has, late, seen, sent, events, process, calls, leaps>>

-----------------------------------------------------------------------------
(* The process: Places and LentPlaces. One that lags or is cut off does not   *)
(* apply, and its commands stay under way. A place that is "given" may also   *)
(* be spare, or passed on to an effect that has not begun. One that is "late" *)
(* may not be used yet.                                                       *)
Back(numbers) == sent' = sent \cup {Msg("back", i) : i \in numbers}
Is(i, what) == place' = [place EXCEPT ![i] = what]
Over(i) == began' = [began EXCEPT ![i] = 0]

Ask(i) ==
  /\ place[i] = "new" \/ (~On("number") /\ place[i] = "done")
  /\ ~dead /\ (i > 1 => place[i - 1] # "new")
  /\ Is(i, "asked") /\ sent' = sent \cup {Msg("ask", i)}
  /\ UNCHANGED <<state, events, began, lent, heard, allowed, dead, calls, leaps>>
Begin(i) ==
  /\ place[i] = "given" \/ (~On("given") /\ place[i] = "asked") \/ (~On("late") /\ place[i] = "late")
  /\ On("heard") => heard <= Third(allowed)
  /\ Is(i, "runs") /\ calls' = [calls EXCEPT ![0] = @ + 1]
  /\ UNCHANGED <<state, sent, events, began, lent, heard, allowed, dead, leaps>>
Release(i) ==       \* to the next effect of this process, or to the group
  /\ Over(i)
  /\ \/ i \in lent /\ Is(i, "given") /\ UNCHANGED <<sent, lent>>
     \/ Is(i, "done") /\ Back({i}) /\ lent' = lent \ {i}
     \/ ~On("forget") /\ i \in lent /\ Is(i, "given") /\ Back({i}) /\ UNCHANGED lent
Return(i) ==        \* the service has answered
  /\ place[i] = "runs" /\ Release(i)
  /\ calls' = IF began[i] < Takes THEN [calls EXCEPT ![began[i]] = @ - 1] ELSE calls
  /\ UNCHANGED <<state, events, heard, allowed, dead, leaps>>
Interrupt(i) ==     \* the body ends, and the service goes on
  /\ place[i] = "runs"
  /\ \/ Is(i, "kept") /\ lent' = lent \ {i} /\ UNCHANGED <<began, sent>>
     \/ (Swallows \/ ~On("interrupt")) /\ Release(i)
  /\ UNCHANGED <<state, events, heard, allowed, dead, calls, leaps>>
GiveBack(i) ==
  /\ \/ i \in Unbegun                                 \* cancelled, or not needed any more
     \/ place[i] = "kept" /\ began[i] >= KeptFor
     \/ place[i] = "runs" /\ ~On("body")              \* its workflow has gone to another owner
  /\ Is(i, "done") /\ Over(i) /\ Back({i}) /\ lent' = lent \ {i}
  /\ UNCHANGED <<state, events, heard, allowed, dead, calls, leaps>>

(* Effects whose questions are dropped ask again, under a new number.         *)
Apply ==
  /\ events # <<>> /\ events' = Tail(events)
  /\ LET n == events[1].n
         kind == events[1].kind
         dropped == IF kind = "lost" THEN (IF On("lost") THEN Unbegun ELSE {})
                    ELSE {i \in Unbegun : place[i] = "asked" \/ (On("lateLost") /\ place[i] = "late")}
     IN CASE kind = "seen" ->
               /\ heard' = (IF On("stamp") THEN n ELSE 0) /\ allowed' = Silence
               /\ place' = [i \in Number |-> IF place[i] = "late" THEN "given" ELSE place[i]]
               /\ UNCHANGED <<lent, sent>>
          [] kind \in {"given", "late"} ->
               /\ IF place[n] = "asked" THEN Is(n, kind) /\ lent' = lent \cup {n} /\ UNCHANGED sent
                  ELSE Back(IF place[n] = "done" THEN {n} ELSE {}) /\ UNCHANGED <<place, lent>>
               /\ UNCHANGED <<heard, allowed>>
          [] kind \in {"lost", "unused"} ->
               /\ place' = [i \in Number |-> IF i \in dropped THEN "done" ELSE place[i]] /\ Back(dropped)
               /\ lent' = (IF On("loans") THEN {} ELSE lent \ dropped)
               /\ UNCHANGED <<heard, allowed>>
  /\ UNCHANGED <<state, began, dead, calls, leaps>>
Restore ==          \* a snapshot tells the process of its places, and when it was heard
  /\ Snapshots /\ events # <<>> /\ events' = <<>>
  /\ LET dropped == IF On("restored") THEN Unbegun \ (waiting \cup has) ELSE {}
     IN /\ place' = [i \in Number |-> IF i \in dropped THEN "done"
                                      ELSE IF i \notin has \/ place[i] \notin {"asked", "late"} THEN place[i]
                                      ELSE IF i \in late /\ On("lateRestored") THEN "late" ELSE "given"]
        /\ Back(dropped \cup {i \in waiting \cup has : place[i] = "done"})
        /\ lent' = (IF On("restoredLoans") THEN {} ELSE lent \ dropped)
  /\ IF Known /\ On("restoredSilence") THEN heard' = (IF seen < Stale THEN seen ELSE Stale) /\ allowed' = Silence
     ELSE UNCHANGED <<heard, allowed>>
  /\ UNCHANGED <<state, began, dead, calls, leaps>>
(* It dies in a body. To die at any other moment is to take no more steps.    *)
Die ==
  /\ \E i \in has : place[i] = "runs"
  /\ dead' = TRUE /\ events' = <<>> /\ lent' = {} /\ heard' = Stale
  /\ place' = [i \in Number |-> "done"] /\ began' = [i \in Number |-> 0]
  /\ Back(IF On("life") THEN {} ELSE has)             \* by the node's next process
  /\ UNCHANGED <<state, allowed, calls, leaps>>

Next ==
  \/ Tick \/ Leap \/ KeepPlaces \/ Alarm \/ LosePlaces \/ LoseUnused \/ Others
  \/ \E i \in Number : AskPlace(i) \/ Give(i) \/ ReturnPlace(i)
  \/ Apply \/ Restore \/ Die
  \/ \E i \in Number : Ask(i) \/ Begin(i) \/ Return(i) \/ Interrupt(i) \/ GiveBack(i)
Spec == Init /\ [][Next]_vars

RECURSIVE CallsBelow(_)
CallsBelow(age) == IF age = 0 THEN 0 ELSE calls[age - 1] + CallsBelow(age - 1)
(* The service never sees more than Running at a time.                        *)
AtMost == CallsBelow(Takes) + others <= Running
(* To be refuted: others get the place in which a process has died.           *)
NeverReused == ~(dead /\ others = Running)
(* To be refuted, with one question: others get a late place long before the  *)
(* silence is over.                                                           *)
NeverUnused == ~(place[1] = "late" /\ others = Running /\ seen = 0)
Lags == Len(events) <= Lag
=============================================================================
