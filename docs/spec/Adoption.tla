------------------------------ MODULE Adoption ------------------------------
(* One execution of a task that outlives its owner: its record, its lease and  *)
(* its permit in a queue with a limit of one. Owner 1 has leased it to a       *)
(* worker. Timers count down in ticks. Off lists the rules that are disabled.  *)
EXTENDS Integers
CONSTANTS MaxOwner, Lease, OwnerLease, Off

Owners == 1..MaxOwner
None == -1
On(rule) == rule \notin Off
Down(t) == IF t > 0 THEN t - 1 ELSE t

VARIABLES
  owner,      \* the owner in the replicated state
  ownerLease, \* per owner
  nodeLease,  \* per owner: its count of the worker's lease, or None
  worker,     \* "running", "done", "acknowledged" or "stopped"
  workerLease,
  request,    \* the lease that the heartbeat in flight would give the worker, or None
  accepted,   \* whether a node has accepted that heartbeat
  record,     \* "none", "proposed", "stored" or "deleted"
  permit,     \* "process", "record", "retained" or "free"
  retention,
  cached,     \* whether owner 1 may pass the permit to another effect
  results,    \* the owners that have the result in memory
  outcome,    \* "none", "result", "lost" or "timeout"
  misled      \* whether the worker was told GONE although its record was stored

leases == <<owner, ownerLease, nodeLease>>
remote == <<worker, workerLease, request, accepted, misled>>
stored == <<record, permit, retention, cached, outcome>>
vars == <<leases, remote, stored, results>>

Init ==
  /\ owner = 1
  /\ ownerLease = [o \in Owners |-> IF o = 1 THEN OwnerLease ELSE 0]
  /\ nodeLease = [o \in Owners |-> IF o = 1 THEN Lease ELSE None]
  /\ worker = "running" /\ workerLease = Lease /\ request = None /\ accepted = FALSE
  /\ record = "none" /\ permit = "process" /\ retention = 0 /\ cached = TRUE
  /\ results = {} /\ outcome = "none" /\ misled = FALSE

Tick ==
  /\ ownerLease' = [o \in Owners |-> Down(ownerLease[o])]
  /\ nodeLease' = [o \in Owners |-> Down(nodeLease[o])]
  /\ workerLease' = Down(workerLease) /\ request' = Down(request) /\ retention' = Down(retention)
  /\ worker' = IF worker = "running" /\ workerLease' = 0 THEN "stopped" ELSE worker
  /\ permit' = IF permit = "retained" /\ retention' = 0 THEN "free" ELSE permit
  /\ UNCHANGED <<owner, accepted, misled, record, cached, outcome, results>>

\* Owners. A deposed owner never learns that it is deposed.

RenewOwner ==
  /\ ownerLease' = [ownerLease EXCEPT ![owner] = OwnerLease]
  /\ UNCHANGED <<owner, nodeLease, remote, stored, results>>

Failover ==
  /\ owner < MaxOwner
  /\ ownerLease' = [ownerLease EXCEPT ![owner] = 0] \* It has expired, or a handoff has ended it.
  /\ owner' = owner + 1
  /\ nodeLease' = [nodeLease EXCEPT ![owner'] =
       IF record # "stored" THEN None ELSE IF On("full") THEN Lease ELSE Lease - 1]
  /\ UNCHANGED <<remote, stored, results>>

Serves(o) == nodeLease[o] > 0 /\ (ownerLease[o] > 0 \/ ~On("deposed"))

\* The record and the permit.

Propose ==
  /\ record = "none" /\ record' = "proposed" /\ cached' = ~On("cache")
  /\ UNCHANGED <<leases, remote, permit, retention, outcome, results>>

Store ==
  /\ record = "proposed" /\ owner = 1 /\ record' = "stored"
  /\ permit' = IF On("move") THEN "record" ELSE permit
  /\ UNCHANGED <<leases, remote, retention, cached, outcome, results>>

\* The process has died. Places.tla covers executions without a record.
RevokeProcess ==
  /\ permit = "process" /\ owner > 1 /\ permit' = "free"
  /\ UNCHANGED <<leases, remote, record, retention, cached, outcome, results>>

ReleasePermit ==
  /\ permit = "record" /\ owner \in results /\ permit' = "free"
  /\ UNCHANGED <<leases, remote, record, retention, cached, outcome, results>>

End(how) ==
  /\ record = "stored" /\ record' = "deleted" /\ outcome' = how
  /\ nodeLease' = [nodeLease EXCEPT ![owner] = None]
  /\ permit' = IF permit # "record" THEN permit ELSE IF On("retain") THEN "retained" ELSE "free"
  /\ retention' = IF permit' = "retained" THEN Lease ELSE 0
  /\ UNCHANGED <<owner, ownerLease, remote, cached, results>>

Commit == owner \in results /\ End("result")
GiveUp == nodeLease[owner] = 0 /\ End("lost")
TimeOut == End("timeout")

\* The worker. A new heartbeat stands for the loss of the previous one.

Send ==
  /\ worker = "running" /\ request' = Lease /\ accepted' = FALSE
  /\ UNCHANGED <<leases, worker, workerLease, misled, stored, results>>

Accept(o) ==
  /\ request # None /\ Serves(o) /\ accepted' = TRUE
  /\ nodeLease' = [nodeLease EXCEPT ![o] = Lease]
  /\ UNCHANGED <<owner, ownerLease, worker, workerLease, request, misled, stored, results>>

Receive ==
  /\ worker = "running" /\ accepted /\ workerLease' = request /\ request' = None /\ accepted' = FALSE
  /\ UNCHANGED <<leases, worker, misled, stored, results>>

\* The restarted issuer finds no record. Without a read barrier, its state may be of any age.
Gone ==
  /\ worker = "running" /\ owner > 1 /\ (record # "stored" \/ ~On("barrier"))
  /\ worker' = "stopped" /\ misled' = (record = "stored")
  /\ UNCHANGED <<leases, workerLease, request, accepted, stored, results>>

Become(state) == worker' = state /\ UNCHANGED <<leases, workerLease, request, accepted, misled, stored, results>>
Finish == worker = "running" /\ record # "none" /\ Become("done")
Deliver(o) == worker = "done" /\ Serves(o) /\ results' = results \cup {o} /\ UNCHANGED <<leases, remote, stored>>
Acknowledge == results # {} /\ (outcome = "result" \/ ~On("commit")) /\ Become("acknowledged")

Next ==
  \/ Tick \/ RenewOwner \/ Failover \/ Propose \/ Store \/ RevokeProcess \/ ReleasePermit
  \/ Commit \/ GiveUp \/ TimeOut \/ Send \/ Receive \/ Gone \/ Finish \/ Acknowledge
  \/ \E o \in Owners : Accept(o) \/ Deliver(o)

Spec == Init /\ [][Next]_vars

Recorded == record \in {"stored", "deleted"}
AckIsCommitted == worker = "acknowledged" => outcome = "result"
GivesUpLast == outcome = "lost" => worker # "running"
LimitHolds == Recorded /\ worker = "running" => permit # "free"
OneHolder == Recorded /\ permit # "process" => ~cached
NoFalseGone == ~misled

\* Refuted, to show that a result can reach the last owner.
NeverAdopted == ~(outcome = "result" /\ results = {MaxOwner})
=============================================================================
