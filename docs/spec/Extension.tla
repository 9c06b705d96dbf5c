------------------------------ MODULE Extension ------------------------------
(* A majority of the voters extends an owner lease while the leader does not  *)
(* respond. See README.md. Like Grace.tla, this model has one owner and       *)
(* assumes the results of Permits.tla: whoever leads, its count of the        *)
(* owner's silence is at most the age of the last granted request.            *)
EXTENDS Naturals, FiniteSets, TLC

CONSTANTS
  Voter,
  Lease, Silence,        \* a lease or one extension, and the silence that outlasts it
  Grace, GraceSilence,   \* the limit on all extensions of a lease, and the silence that outlasts it
  Mixed,                 \* the cluster starts with members of release 0.4.0
  Off                    \* rules switched off
On(rule) == rule \notin Off

VARIABLES
  upgraded,     \* the cluster has format 5; until then, a leader asks no voter
  granted,      \* age of the last granted renewal request
  extendable,   \* whether that grant may be extended
  extended,     \* age of the last extension request that a majority accepted
  ask,          \* the extension request in flight, and who has accepted it
  heard,        \* per voter: age of the last extension request that it accepted
  poll,         \* the leader's poll, and who has reported a long enough silence
  taken
vars == <<upgraded, granted, extendable, extended, ask, heard, poll, taken>>

Older(age, cap) == IF age < cap THEN age + 1 ELSE cap
IsMajority(S) == 2 * Cardinality(S) > Cardinality(Voter)
None == [open |-> FALSE, age |-> 0, by |-> {}]
New == [None EXCEPT !.open = TRUE]
Aged(r, limit) == IF r.open /\ r.age + 1 < limit THEN [r EXCEPT !.age = @ + 1] ELSE None
Never == 2 * Silence

Init ==
  /\ upgraded = ~Mixed /\ granted = GraceSilence /\ extendable = FALSE /\ extended = Lease
  /\ ask = None /\ heard = [v \in Voter |-> Never] /\ poll = None /\ taken = FALSE

Runs == granted < Lease \/ (extended < Lease /\ (On("limit") => granted < Grace))

Tick ==
  /\ granted' = Older(granted, GraceSilence) /\ extended' = Older(extended, Lease)
  /\ heard' = [v \in Voter |-> Older(heard[v], Never)]
  /\ ask' = Aged(ask, Lease) /\ poll' = Aged(poll, Silence + 1)
  /\ UNCHANGED <<upgraded, extendable, taken>>
Upgrade == upgraded' = TRUE /\ UNCHANGED <<granted, extendable, extended, ask, heard, poll, taken>>
Renew ==
  /\ ~taken /\ granted' = 0 /\ extendable' = (On("format") => upgraded)
  /\ poll' = IF On("stale") THEN None ELSE poll
  /\ UNCHANGED <<upgraded, extended, ask, heard, taken>>

Ask == extendable /\ ask' = New /\ UNCHANGED <<upgraded, granted, extendable, extended, heard, poll, taken>>
Accept(v) ==
  /\ ask.open /\ ask' = [ask EXCEPT !.by = @ \cup {v}] /\ heard' = [heard EXCEPT ![v] = 0]
  /\ UNCHANGED <<upgraded, granted, extendable, extended, poll, taken>>
Extend ==
  /\ IF On("majority") THEN IsMajority(ask.by) ELSE ask.by # {}
  /\ On("unbroken") => Runs
  /\ extended' = ask.age /\ ask' = None
  /\ UNCHANGED <<upgraded, granted, extendable, heard, poll, taken>>
Restart(v) ==
  /\ heard' = [heard EXCEPT ![v] = IF On("restart") THEN 0 ELSE Never]
  /\ UNCHANGED <<upgraded, granted, extendable, extended, ask, poll, taken>>

Poll == granted >= Silence /\ poll' = New /\ UNCHANGED <<upgraded, granted, extendable, extended, ask, heard, taken>>
Report(v) ==
  /\ poll.open /\ heard[v] >= Silence + (IF On("instant") THEN poll.age ELSE 0)
  /\ poll' = [poll EXCEPT !.by = @ \cup {v}]
  /\ UNCHANGED <<upgraded, granted, extendable, extended, ask, heard, taken>>
Take ==
  /\ granted >= Silence
  /\ ~upgraded \/ ~On("poll") \/ IsMajority(poll.by) \/ granted >= GraceSilence
  /\ taken' = TRUE /\ UNCHANGED <<upgraded, granted, extendable, extended, ask, heard, poll>>

Next ==
  \/ Tick \/ Upgrade \/ Renew \/ Ask \/ Extend \/ Poll \/ Take
  \/ \E v \in Voter : Accept(v) \/ Restart(v) \/ Report(v)
Spec == Init /\ [][Next]_vars
Symmetry == Permutations(Voter)

OneRunner == ~(taken /\ Runs)

(* Refuted, to show that the model reaches these states.                      *)
NeverOutlastsSilence == ~(Runs /\ granted > Silence)
NeverTakenEarly == ~(taken /\ extendable /\ granted = Silence)
=============================================================================
