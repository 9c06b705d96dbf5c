------------------------------- MODULE Turns -------------------------------
(* Branches that take turns and share one journal; see scheduling.md.        *)
(* HotShadow.tla shows that the journal is a prefix of what its newest       *)
(* author has produced. This model assumes that, and lets deposed authors    *)
(* continue indefinitely.                                                    *)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS MaxAuthors, Off
On(rule) == rule \notin Off

(* "set" assigns a shared counter, "cond" awaits it, "msg" starts a handler, *)
(* and "alo" and "amo" are at-least-once and at-most-once effects.           *)
Code == << <<"amo", "set">>, <<"cond", "alo">>, <<"msg", "alo", "set">> >>
Branch == 1..3
Handler == 3
Effects == {"alo", "amo"}

VARIABLES journal,  \* the committed entries
          local,    \* per author: the entries that it has replayed or produced
          state,    \* per author: the scheduler's state
          calls     \* the effects that the external world has seen
vars == <<journal, local, state, calls>>

Op(s, b) == IF s.pc[b] <= Len(Code[b]) THEN Code[b][s.pc[b]] ELSE "end"
MayResume(s, b) == On("exclusive") /\ s.exclusive => b = Handler

(* Runs until the holder needs an entry, or the turn is free. Branches are   *)
(* ready only at the start, so that queue also holds the deferred ones.      *)
RECURSIVE Run(_)
Run(s) ==
  LET b == s.holder
      Eligible(x) == MayResume(s, x)
      next == SelectSeq(s.ready, Eligible)
      Other(x) == x # Head(next)
      met == {x \in Branch : Op(s, x) = "cond" /\ s.count > 0 /\ Eligible(x)}
  IN IF b # 0
     THEN IF Op(s, b) = "set" THEN s
          ELSE Run([s EXCEPT !.holder = 0, !.key[b] = s.position + 1,
                             !.exclusive = IF b = Handler THEN Op(s, b) \in Effects ELSE @])
     ELSE IF met # {} THEN LET x == CHOOSE y \in met : TRUE IN Run([s EXCEPT !.holder = x, !.pc[x] = @ + 1])
     ELSE IF next # <<>> THEN Run([s EXCEPT !.holder = Head(next), !.ready = SelectSeq(@, Other)])
     ELSE s

Start == Run([pc |-> [b \in Branch |-> 1], holder |-> 0, ready |-> <<1, 2, 3>>, exclusive |-> FALSE, count |-> 0,
              position |-> 0, key |-> [b \in Branch |-> 0], intent |-> [b \in Branch |-> 0], diverged |-> FALSE])

Waits(s, b) == s.holder # b /\ \A i \in 1..Len(s.ready) : s.ready[i] # b

Step(before, e) ==
  LET s == [before EXCEPT !.position = @ + 1,
                          !.diverged = @ \/ before.holder # (IF e.kind = "set" THEN e.branch ELSE 0)]
  IN CASE e.kind = "intent" -> [s EXCEPT !.intent[e.branch] = e.author]
       [] e.kind = "set" -> Run([s EXCEPT !.pc[e.branch] = @ + 1, !.count = @ + 1])
       [] OTHER -> Run([s EXCEPT !.pc[e.branch] = @ + 1, !.ready = Append(@, e.branch)])

RECURSIVE Replay(_, _)
Replay(s, entries) ==
  IF entries = <<>> THEN s ELSE CHOOSE r \in {Replay(x, Tail(entries)) : x \in {Step(s, Head(entries))}} : TRUE

Init == journal = <<>> /\ local = << <<>> >> /\ state = <<Start>> /\ calls = {}

Produce(a, b, kind) ==
  LET e == [author |-> a, branch |-> b, kind |-> kind] IN
  /\ local' = [local EXCEPT ![a] = Append(@, e)]
  /\ state' = [state EXCEPT ![a] = Step(@, e)]
  /\ UNCHANGED <<journal, calls>>

Committed(a, n) == n <= Len(journal) /\ SubSeq(journal, 1, n) = SubSeq(local[a], 1, n)
Called(a, b) == \E c \in calls : c.author = a /\ c.branch = b

Assign(a, b) == state[a].holder = b /\ Produce(a, b, "set")

Event(a, b) ==
  LET s == state[a] IN
  /\ Waits(s, b) /\ (On("free") => s.holder = 0)
  /\ \/ Op(s, b) = "msg" /\ Produce(a, b, "event")
     \/ Op(s, b) = "amo" /\ s.intent[b] = 0 /\ Produce(a, b, "intent")
     \/ Op(s, b) \in Effects /\ (Called(a, b) \/ s.intent[b] \notin {0, a}) /\ Produce(a, b, "event")

Call(a, b) ==
  LET s == state[a] IN
  /\ Waits(s, b) /\ Op(s, b) \in Effects /\ ~Called(a, b)
  /\ On("outputCommit") => Committed(a, s.key[b] - 1)
  /\ Op(s, b) = "amo" =>
       /\ On("author") => s.intent[b] = a
       /\ \E i \in 1..Len(local[a]) : local[a][i].kind = "intent" /\ local[a][i].branch = b /\ Committed(a, i)
  /\ calls' = calls \union {[author |-> a, branch |-> b, once |-> Op(s, b) = "amo",
                             key |-> IF On("key") THEN s.key[b] ELSE s.position + 1]}
  /\ UNCHANGED <<journal, local, state>>

Commit ==
  LET newest == local[Len(local)] IN
  /\ Len(journal) < Len(newest) /\ journal' = SubSeq(newest, 1, Len(journal) + 1)
  /\ UNCHANGED <<local, state, calls>>

Failover ==
  /\ Len(local) < MaxAuthors
  /\ local' = Append(local, journal) /\ state' = Append(state, Replay(Start, journal))
  /\ UNCHANGED <<journal, calls>>

Next == Commit \/ Failover \/ \E a \in 1..Len(local), b \in Branch : Assign(a, b) \/ Event(a, b) \/ Call(a, b)
Spec == Init /\ [][Next]_vars

Replayable == \A a \in 1..Len(state) : ~state[a].diverged
StableKey == \A c, d \in calls : c.branch = d.branch => c.key = d.key
AtMostOnce == \A c, d \in calls : c.branch = d.branch /\ c.once => c = d
Exclusive == \A a \in 1..Len(state) : Op(state[a], Handler) \notin {"msg", "end"} => state[a].holder \in {0, Handler}
=============================================================================
