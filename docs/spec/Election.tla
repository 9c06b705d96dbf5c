------------------------------ MODULE Election ------------------------------
(***************************************************************************)
(* Raft elections with volatile and durable state (decision 0109).         *)
(*                                                                         *)
(* A node in Slow acts on its term, vote and log in memory, syncs them     *)
(* later, and loses the difference in a crash. The other nodes write       *)
(* synchronously. Vote requests and grants stay in the network forever, so *)
(* they can be lost, repeated, or delivered after a restart.               *)
(*                                                                         *)
(* A node may campaign at any time, which covers every outcome of          *)
(* pre-votes, timers and leadership transfers. Each leader appends one     *)
(* entry, and replicates it before its own sync. Appends are delivered     *)
(* atomically, and the membership is fixed.                                *)
(***************************************************************************)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS Nodes, Slow, Nobody, MaxTerm, MaxCampaigns, MaxCrashes, Off

VARIABLES
  memory, disk, \* [term, vote, log] of each node
  role,
  outbox,       \* each node's messages that wait for its next sync
  network,
  committed,    \* the logs that leaders have committed
  campaigns, crashes

vars == <<memory, disk, role, outbox, network, committed, campaigns, crashes>>

On(rule) == rule \notin Off
IsQuorum(nodes) == 2 * Cardinality(nodes) > Cardinality(Nodes)
IsPrefix(a, b) == Len(a) <= Len(b) /\ a = SubSeq(b, 1, Len(a))
TermAt(l, i) == IF i \in 1..Len(l) THEN l[i].term ELSE 0
LastTerm(l) == TermAt(l, Len(l))
UpToDate(a, b) == LastTerm(a) > LastTerm(b) \/ (LastTerm(a) = LastTerm(b) /\ Len(a) >= Len(b))
Leaders == {n \in Nodes : role[n] = "leader"}

Request(c, t, l) == [kind |-> "request", from |-> c, to |-> Nobody, term |-> t, log |-> l]
Grant(n, c, t) == [kind |-> "grant", from |-> n, to |-> c, term |-> t, log |-> <<>>]

(* Rules "request" and "grant": a message of that kind waits for the write. *)
Write(n, state, messages) ==
  LET held == {m \in messages : n \in Slow /\ On(m.kind)} IN
  /\ memory' = [memory EXCEPT ![n] = state]
  /\ disk' = IF n \in Slow THEN disk ELSE [disk EXCEPT ![n] = state]
  /\ outbox' = [outbox EXCEPT ![n] = @ \cup held]
  /\ network' = network \cup (messages \ held)

Init ==
  /\ memory = [n \in Nodes |-> [term |-> 0, vote |-> Nobody, log |-> <<>>]]
  /\ disk = memory
  /\ role = [n \in Nodes |-> "follower"]
  /\ outbox = [n \in Nodes |-> {}]
  /\ network = {} /\ committed = {} /\ campaigns = 0 /\ crashes = 0

Campaign(c) ==
  LET t == memory[c].term + 1 IN
  /\ t <= MaxTerm /\ campaigns < MaxCampaigns
  /\ campaigns' = campaigns + 1
  /\ role' = [role EXCEPT ![c] = "candidate"]
  /\ Write(c, [memory[c] EXCEPT !.term = t, !.vote = c], {Request(c, t, memory[c].log)})
  /\ UNCHANGED <<committed, crashes>>

Vote(n, m) ==
  /\ m.kind = "request" /\ m.from /= n
  /\ m.term > memory[n].term \/ (m.term = memory[n].term /\ memory[n].vote = Nobody)
  /\ role' = [role EXCEPT ![n] = "follower"]
  /\ IF UpToDate(m.log, memory[n].log)
     THEN Write(n, [memory[n] EXCEPT !.term = m.term, !.vote = m.from], {Grant(n, m.from, m.term)})
     ELSE Write(n, [memory[n] EXCEPT !.term = m.term, !.vote = Nobody], {})
  /\ UNCHANGED <<committed, campaigns, crashes>>

(* A candidate's own vote counts once it is durable. Rule "own": it cannot win without that vote. *)
Win(c) ==
  LET t == memory[c].term
      voters == {n \in Nodes : IF n = c THEN disk[c].term = t ELSE Grant(n, c, t) \in network} IN
  /\ role[c] = "candidate" /\ IsQuorum(voters)
  /\ On("own") => c \in voters
  /\ role' = [role EXCEPT ![c] = "leader"]
  /\ Write(c, [memory[c] EXCEPT !.log = Append(@, [term |-> t, data |-> <<c, crashes>>])], {})
  /\ UNCHANGED <<committed, campaigns, crashes>>

Replicate(l, f) ==
  LET t == memory[l].term IN
  /\ f /= l /\ memory[f].term <= t /\ LastTerm(memory[f].log) /= t
  /\ role' = [role EXCEPT ![f] = "follower"]
  /\ Write(f, [memory[l] EXCEPT !.vote = IF memory[f].term = t THEN memory[f].vote ELSE Nobody], {})
  /\ UNCHANGED <<committed, campaigns, crashes>>

Commit(l) ==
  /\ IsQuorum({n \in Nodes : LastTerm(disk[n].log) = memory[l].term})
  /\ committed' = committed \cup {memory[l].log}
  /\ UNCHANGED <<memory, disk, role, outbox, network, campaigns, crashes>>

Sync(n) ==
  /\ disk' = [disk EXCEPT ![n] = memory[n]]
  /\ network' = network \cup outbox[n]
  /\ outbox' = [outbox EXCEPT ![n] = {}]
  /\ UNCHANGED <<memory, role, committed, campaigns, crashes>>

Crash(n) ==
  /\ crashes < MaxCrashes /\ crashes' = crashes + 1
  /\ memory' = [memory EXCEPT ![n] = disk[n]]
  /\ role' = [role EXCEPT ![n] = "follower"]
  /\ outbox' = [outbox EXCEPT ![n] = {}]
  /\ UNCHANGED <<disk, network, committed, campaigns>>

Next ==
  \/ \E n \in Nodes : Campaign(n) \/ Win(n) \/ \E m \in network : Vote(n, m)
  \/ \E l \in Leaders : Commit(l) \/ \E f \in Nodes : Replicate(l, f)
  \/ \E n \in Slow : Sync(n) \/ Crash(n)

Spec == Init /\ [][Next]_vars
Symmetry == Permutations(Slow)

-----------------------------------------------------------------------------

OneLeader == \A a, b \in Leaders : memory[a].term = memory[b].term => a = b

LogMatching ==
  LET logs == {memory[n].log : n \in Nodes} \cup {disk[n].log : n \in Nodes} IN
  \A a, b \in logs : \A i \in 1..Len(a) :
    TermAt(a, i) = TermAt(b, i) => SubSeq(a, 1, i) = SubSeq(b, 1, i)

LeaderComplete ==
  \A l \in Leaders, log \in committed :
    LastTerm(log) <= memory[l].term => IsPrefix(log, memory[l].log)

(* Heartbeat responses come from memory. Once a leader is elected, no quorum can confirm a read *)
(* of an earlier term, even after crashes.                                                      *)
NoStaleRead ==
  \A l \in Leaders :
    ~IsQuorum({n \in Nodes : memory[n].term < memory[l].term \/ disk[n].term < memory[l].term})
=============================================================================
