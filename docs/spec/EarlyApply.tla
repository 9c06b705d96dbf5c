----------------------------- MODULE EarlyApply -----------------------------
(***************************************************************************)
(* Raft with slow log disks, whose nodes apply committed entries before    *)
(* their own copy is durable (decision 0103).                              *)
(*                                                                         *)
(* A node in Slow has an image of its term, vote and log in memory, and an *)
(* older one on disk. It applies entries, compacts its log and loses       *)
(* power. The other nodes write synchronously. Elections and message       *)
(* deliveries are atomic, a deposed leader may not know of its successor,  *)
(* and the membership is fixed. Compacted entries stay in the sequences.   *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets

CONSTANTS Nodes, Slow, MaxElections, MaxLength, MaxCrashes, Off

VARIABLES
  memory, disk, \* [term, vote, log] of each node
  leads,        \* the number of the election that made it the leader, or 0
  commit,       \* its commit index
  applied,      \* its applied index
  decided,      \* the longest log that any leader has committed
  elections, crashes

vars == <<memory, disk, leads, commit, applied, decided, elections, crashes>>

On(rule) == rule \notin Off
Min(a, b) == IF a < b THEN a ELSE b
Max(a, b) == IF a > b THEN a ELSE b
Quorums == {q \in SUBSET Nodes : 2 * Cardinality(q) > Cardinality(Nodes)}
Log(n) == memory[n].log
Prefix(l, i) == SubSeq(l, 1, i)
IsPrefix(a, b) == Len(a) <= Len(b) /\ a = Prefix(b, Len(a))
TermAt(l, i) == IF i \in 1..Len(l) THEN l[i].term ELSE 0
LastTerm(l) == TermAt(l, Len(l))
UpToDate(a, b) == LastTerm(a) > LastTerm(b) \/ (LastTerm(a) = LastTerm(b) /\ Len(a) >= Len(b))

(* The last index of the log in memory that is also on disk. *)
Durable(n) == Cardinality({i \in 1..Len(Log(n)) : IsPrefix(Prefix(Log(n), i), disk[n].log)})

(* Changes the images in memory, and waits for the disks of the nodes in `synced`. *)
Write(images, synced) ==
  /\ memory' = images
  /\ disk' = [n \in Nodes |-> IF n \in Slow \ synced THEN disk[n] ELSE images[n]]

Init ==
  /\ memory = [n \in Nodes |-> [term |-> 0, vote |-> 0, log |-> <<>>]]
  /\ disk = memory
  /\ leads = [n \in Nodes |-> 0]
  /\ commit = leads /\ applied = leads
  /\ decided = <<>> /\ elections = 0 /\ crashes = 0

(* Every vote in q is durable. Rule "vote": the candidate's own is among them. *)
Elect(c, q) ==
  LET t == memory[c].term + 1 IN
  /\ elections < MaxElections
  /\ On("vote") => c \in q
  /\ \A n \in q : /\ memory[n].term < t \/ (memory[n].term = t /\ memory[n].vote \in {0, c})
                  /\ UpToDate(Log(c), Log(n))
  /\ Write([n \in Nodes |-> IF n \in q \cup {c}
                            THEN [memory[n] EXCEPT !.term = t, !.vote = c] ELSE memory[n]], q)
  /\ elections' = elections + 1
  /\ leads' = [n \in Nodes |-> IF n = c THEN elections' ELSE IF n \in q THEN 0 ELSE leads[n]]
  /\ UNCHANGED <<commit, applied, decided, crashes>>

Propose(l) ==
  /\ leads[l] > 0 /\ Len(Log(l)) < MaxLength
  /\ Write([memory EXCEPT ![l].log = Append(@, [term |-> memory[l].term, data |-> leads[l]])], {})
  /\ UNCHANGED <<leads, commit, applied, decided, elections, crashes>>

(* Follower f receives the leader's log up to index i, and its commit index. *)
Replicate(l, f, i) ==
  /\ leads[l] > 0 /\ f /= l /\ i <= Len(Log(l)) /\ memory[f].term <= memory[l].term
  /\ Write([memory EXCEPT ![f] =
       [term |-> memory[l].term,
        vote |-> IF @.term = memory[l].term THEN @.vote ELSE 0,
        log |-> IF TermAt(Log(f), i) = TermAt(Log(l), i) THEN Log(f) ELSE Prefix(Log(l), i)]], {})
  /\ leads' = [leads EXCEPT ![f] = 0]
  /\ commit' = [commit EXCEPT ![f] = IF f \in Slow THEN Max(@, Min(commit[l], i)) ELSE 0]
  /\ UNCHANGED <<applied, decided, elections, crashes>>

Sync(n, i) ==
  /\ i > Durable(n) /\ i <= Len(Log(n))
  /\ disk' = [disk EXCEPT ![n] = [memory[n] EXCEPT !.log = Prefix(@, i)]]
  /\ UNCHANGED <<memory, leads, commit, applied, decided, elections, crashes>>

(* Rules "leader" and "follower": only durable copies count. *)
Commit(l, i) ==
  LET Copy(n) == IF On(IF n = l THEN "leader" ELSE "follower") THEN disk[n] ELSE memory[n]
      t == memory[l].term IN
  /\ leads[l] > 0 /\ i > commit[l] /\ TermAt(Log(l), i) = t
  /\ {n \in Nodes : TermAt(Copy(n).log, i) = t} \in Quorums
  /\ commit' = [commit EXCEPT ![l] = i]
  /\ decided' = IF i > Len(decided) THEN Prefix(Log(l), i) ELSE decided
  /\ UNCHANGED <<memory, disk, leads, applied, elections, crashes>>

(* Rule "term": an entry is applied early only after one of the current term is durable. *)
Apply(n) ==
  /\ applied' = [applied EXCEPT ![n] =
       IF On("term") /\ TermAt(Log(n), Durable(n)) /= memory[n].term
       THEN Max(@, Min(commit[n], Durable(n))) ELSE commit[n]]
  /\ UNCHANGED <<memory, disk, leads, commit, decided, elections, crashes>>

(* Rule "compact": compaction stops at the end of the log on disk. *)
Compactable(n) == IF On("compact") THEN Min(applied[n], Len(disk[n].log)) ELSE applied[n]

(* A power failure and the recovery of Persistence. The state survives up to index s, and part of *)
(* it up to index p (previouslyAppliedIndex). Rule "reset": a log that lacks entry s is replaced. *)
Crash(n, s, p) ==
  LET state == Prefix(Log(n), s)
      matches == TermAt(disk[n].log, s) = LastTerm(state) IN
  /\ crashes < MaxCrashes /\ crashes' = crashes + 1
  /\ Write([memory EXCEPT ![n] =
       [term |-> Max(disk[n].term, LastTerm(state)),
        vote |-> IF LastTerm(state) > disk[n].term THEN 0 ELSE disk[n].vote,
        log |-> IF matches \/ ~On("reset") THEN disk[n].log ELSE state]], {n})
  /\ leads' = [leads EXCEPT ![n] = 0]
  /\ commit' = [commit EXCEPT ![n] = IF matches /\ p <= Len(disk[n].log) THEN p ELSE s]
  /\ applied' = [applied EXCEPT ![n] = s]
  /\ UNCHANGED <<decided, elections>>

Next ==
  \/ \E n \in Nodes :
       \/ \E q \in Quorums \ {Nodes} : Elect(n, q)
       \/ Propose(n)
       \/ \E i \in 1..MaxLength : Commit(n, i) \/ \E f \in Nodes : Replicate(n, f, i)
  \/ \E n \in Slow :
       \/ Apply(n)
       \/ \E i \in 1..MaxLength : Sync(n, i)
       \/ \E s \in 0..applied[n] : \E p \in s..applied[n] : Crash(n, s, p)

Spec == Init /\ [][Next]_vars

-----------------------------------------------------------------------------

(* A node commits and applies only what was decided, also after a recovery. *)
SameState ==
  \A n \in Nodes : commit[n] <= Len(Log(n)) /\ IsPrefix(Prefix(Log(n), commit[n]), decided)

DurableOnQuorum == {n \in Nodes : IsPrefix(decided, disk[n].log)} \in Quorums

LogMatching ==
  \A a, b \in Nodes : \A i \in 1..Len(Log(a)) :
    TermAt(Log(a), i) = TermAt(Log(b), i) => Prefix(Log(a), i) = Prefix(Log(b), i)

NoGap == \A n \in Slow : Compactable(n) <= Durable(n)
=============================================================================
