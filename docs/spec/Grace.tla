-------------------------------- MODULE Grace --------------------------------
(* The grace period for long-running effects. See README.md.                  *)
(* One slot and its owner. Permits.tla checks the ordinary owner lease on top *)
(* of Raft; this model assumes its results: only the current leader completes *)
(* a round, and a new leader counts silence from the last round at the        *)
(* earliest. Time is counted as in Permits.tla.                               *)
EXTENDS Naturals, Sequences

CONSTANTS
  Lease, Silence,        \* the owner lease, and the silence after which an unmarked slot is taken
  Grace, GraceSilence,   \* the same for a marked slot
  Notice,                \* a live owner notices within this time that its connections were reset
  Settle,                \* the leader waits this long before it trusts that a process is gone
  Resets,                \* the network may make a live owner look dead
  Mixed,                 \* the cluster starts with members of release 0.3.0
  MaxTerm, Asks,
  Off                    \* rules switched off
On(rule) == rule \notin Off

VARIABLES
  term, old,       \* the leader's term, and whether it runs 0.3.0, which ignores marks
  upgraded,        \* the cluster has format 4: no member runs 0.3.0
  tail,            \* what the leader has proposed and not applied: "mark", "unmark", "take"
  marked, taken,   \* the committed state
  round,           \* age of the last round that confirmed a leader
  silent,          \* the leader's count since the owner's last request
  reported,        \* the leader's count since the owner last reported a long-running effect
  ask,             \* renewal requests and their responses
  lease, grace,    \* ages of the owner's lease and grace period
  peer,            \* "up"; "dead"; "reset": alive, but its peers see a closed port
  gone             \* for how long it has not been "up"
vars == <<term, old, upgraded, tail, marked, taken, round, silent, reported, ask, lease, grace, peer, gone>>

Min(a, b) == IF a < b THEN a ELSE b
Older(age, cap) == Min(age + 1, cap)
Pending(entry) == \E i \in 1..Len(tail) : tail[i] = entry
None == [st |-> "none", age |-> 0, long |-> FALSE]
Done == [None EXCEPT !.st = "done"]

Init ==
  /\ term = 1 /\ old \in {FALSE, Mixed} /\ upgraded = ~Mixed
  /\ tail = <<>> /\ marked = FALSE /\ taken = FALSE
  /\ round = 0 /\ silent = 0 /\ reported = GraceSilence
  /\ ask = [i \in 1..Asks |-> None] /\ lease = Lease /\ grace = Grace
  /\ peer = "up" /\ gone = 0

(* An owner that has noticed the reset gives up every grace period that it    *)
(* has, or has requested.                                                     *)
Isolated(age) == peer = "reset" /\ age >= Notice /\ On("isolated")

Tick ==
  /\ round' = Older(round, GraceSilence) /\ silent' = Older(silent, GraceSilence)
  /\ reported' = Older(reported, GraceSilence) /\ lease' = Older(lease, Lease)
  /\ gone' = IF peer = "up" THEN 0 ELSE Older(gone, Notice + Settle)
  /\ grace' = IF Isolated(gone') THEN Grace ELSE Older(grace, Grace)
  /\ ask' = [i \in 1..Asks |->
        IF ask[i].st \in {"none", "done"} THEN ask[i]
        ELSE IF ask[i].age + 1 >= Grace THEN Done
        ELSE [ask[i] EXCEPT !.age = @ + 1, !.long = @ /\ ~Isolated(gone')]]
  /\ UNCHANGED <<term, old, upgraded, tail, marked, taken, peer>>

-----------------------------------------------------------------------------
(* The owner and the network. *)
Ask(i) ==
  /\ peer # "dead" /\ ask[i].st = "none" /\ (i > 1 => ask[i-1].st # "none")
  /\ \E long \in BOOLEAN : ask' = [ask EXCEPT ![i].st = "sent", ![i].long = long /\ ~Isolated(gone)]
  /\ UNCHANGED <<term, old, upgraded, tail, marked, taken, round, silent, reported, lease, grace, peer, gone>>
Get(i) ==
  /\ ask[i].st = "answered" /\ ask' = [ask EXCEPT ![i] = Done]
  /\ lease' = Min(lease, ask[i].age)
  /\ grace' = IF ask[i].long THEN Min(grace, ask[i].age) ELSE grace
  /\ UNCHANGED <<term, old, upgraded, tail, marked, taken, round, silent, reported, peer, gone>>
Connection ==
  /\ \/ peer = "up" /\ peer' \in {"dead"} \cup (IF Resets THEN {"reset"} ELSE {})
     \/ peer = "reset" /\ peer' = "up"
  /\ gone' = 0
  /\ UNCHANGED <<term, old, upgraded, tail, marked, taken, round, silent, reported, ask, lease, grace>>

-----------------------------------------------------------------------------
(* The leader. *)
Note(i) ==
  /\ ask[i].st = "sent" /\ ask' = [ask EXCEPT ![i].st = "noted"]
  /\ silent' = 0 /\ reported' = IF ask[i].long THEN 0 ELSE reported
  /\ UNCHANGED <<term, old, upgraded, tail, marked, taken, round, lease, grace, peer, gone>>
(* A response after the take does not count for this slot: rule Version.      *)
Answer(i) ==
  /\ ask[i].st = "noted" /\ ~Pending("take") /\ ~taken /\ round' = 0
  /\ LET granted == /\ ~old
                    /\ marked \/ (~On("applied") /\ Pending("mark"))
                    /\ On("unmarking") => ~Pending("unmark")
     IN ask' = [ask EXCEPT ![i].st = "answered", ![i].long = @ /\ granted]
  /\ UNCHANGED <<term, old, upgraded, tail, marked, taken, silent, reported, lease, grace, peer, gone>>

Propose(entry) ==
  /\ tail' = Append(tail, entry)
  /\ UNCHANGED <<term, old, upgraded, marked, taken, round, silent, reported, ask, lease, grace, peer, gone>>
MayChangeMark == ~old /\ (On("format") => upgraded) /\ ~Pending("mark") /\ ~Pending("unmark")
Mark == MayChangeMark /\ ~marked /\ reported < GraceSilence /\ Propose("mark")
Unmark == MayChangeMark /\ marked /\ reported >= (IF On("expired") THEN GraceSilence ELSE Silence) /\ Propose("unmark")
Take ==
  /\ ~Pending("take") /\ ~taken /\ silent >= Silence
  /\ \/ ~marked \/ old \/ ~On("wait")
     \/ silent >= GraceSilence
     \/ peer # "up" /\ (On("settle") => gone >= Settle)
  /\ Propose("take")
Apply ==
  /\ tail # <<>> /\ tail' = Tail(tail)
  /\ marked' = CASE Head(tail) = "mark" -> TRUE [] Head(tail) = "unmark" -> FALSE [] OTHER -> marked
  /\ taken' = (taken \/ Head(tail) = "take")
  /\ UNCHANGED <<term, old, upgraded, round, silent, reported, ask, lease, grace, peer, gone>>

(* What was not committed is lost. The new leader knows the log, and nothing  *)
(* of the requests that its predecessor received.                             *)
Elect ==
  /\ term < MaxTerm /\ term' = term + 1 /\ old' \in {FALSE, ~upgraded} /\ tail' = <<>>
  /\ silent' = round /\ reported' = IF On("inherited") THEN round ELSE GraceSilence
  /\ ask' = [i \in 1..Asks |-> IF ask[i].st = "noted" THEN Done ELSE ask[i]]
  /\ UNCHANGED <<upgraded, marked, taken, round, lease, grace, peer, gone>>
Upgrade ==
  /\ ~upgraded /\ ~old /\ upgraded' = TRUE
  /\ UNCHANGED <<term, old, tail, marked, taken, round, silent, reported, ask, lease, grace, peer, gone>>

Next ==
  \/ Tick \/ Connection \/ Mark \/ Unmark \/ Take \/ Apply \/ Elect \/ Upgrade
  \/ \E i \in 1..Asks : Ask(i) \/ Note(i) \/ Answer(i) \/ Get(i)
Spec == Init /\ [][Next]_vars

(* Another node starts effects as soon as the take is committed.              *)
OneRunner == ~(taken /\ peer # "dead" /\ (lease < Lease \/ grace < Grace))

(* Refuted, to show that the model reaches these states.                      *)
NeverOutlastsSilence == ~(grace < Grace /\ lease >= Lease /\ silent > Silence /\ term > 1)
NeverTakenEarly == ~(taken /\ marked /\ peer = "dead" /\ grace < Grace)
=============================================================================
