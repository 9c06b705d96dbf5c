------------------------------- MODULE Ending -------------------------------
(* A run ends while messages arrive; see scheduling.md. Its handler queues   *)
(* work, and its main code is one of two loops:                              *)
(*   "timer":  while (await(work, idle)) process()                           *)
(*   "effect": await(work); while (work) process()                           *)
(* HotShadow.tla shows that a deposed owner's checkpoints are rejected.      *)
EXTENDS Naturals, Sequences

CONSTANTS MaxMessages, Loop, Off
On(rule) == rule \notin Off

VARIABLES sent,      \* the number of acknowledged messages
          run,       \* the state that replaying the journal yields
          proposal,  \* the owner's checkpoint in flight
          calls      \* how often the effect has run, except for calls lost in a failover
vars == <<sent, run, proposal, calls>>

None == [kind |-> "none"]
Init == /\ sent = 0 /\ run = [pc |-> "wait", handled |-> 0, processed |-> 0]
        /\ proposal = None /\ calls = 0

Send == /\ sent < MaxMessages /\ run.pc # "ended"
        /\ sent' = sent + 1 /\ UNCHANGED <<run, proposal, calls>>

(* Proposes a turn. If it ends the run and is dropped, `kept` remains. *)
Propose(kind, after, kept) ==
  /\ proposal.kind = "none"
  /\ proposal' = [kind |-> kind, kept |-> kept,
                  after |-> IF after.pc = "ended" /\ kind # "end" /\ ~On("wholeTurn")
                            THEN [after EXCEPT !.pc = "returned"] ELSE after,
                  last |-> IF On("pending") /\ run.handled < sent THEN 0 ELSE sent]
  /\ calls' = IF kind = "effect" THEN calls + 1 ELSE calls
  /\ UNCHANGED <<sent, run>>

Continue(s) == [s EXCEPT !.pc = IF s.processed < s.handled THEN "effect" ELSE IF Loop = "timer" THEN "wait" ELSE "ended"]

Handle == /\ run.pc # "ended" /\ run.handled < sent
          /\ Propose("message", [run EXCEPT !.handled = @ + 1, !.pc = IF @ = "wait" THEN "effect" ELSE @], run)
Timeout == /\ run.pc = "wait" /\ Loop = "timer" /\ run.handled = sent
           /\ Propose("timer", [run EXCEPT !.pc = "ended"], run)
Process == LET done == [run EXCEPT !.processed = @ + 1] IN
           /\ run.pc = "effect"
           /\ Propose("effect", Continue(done),
                      IF On("keep") THEN [done EXCEPT !.pc = IF On("note") THEN "messagesFirst" ELSE "returned"] ELSE run)
Resume == run.pc = "messagesFirst" /\ run.handled = sent /\ Propose("timer", Continue(run), run)
End == run.pc = "returned" /\ run.handled = sent /\ Propose("end", [run EXCEPT !.pc = "ended"], run)

Apply == /\ proposal.kind # "none" /\ proposal' = None /\ UNCHANGED <<sent, calls>>
         /\ IF On("guard") /\ proposal.after.pc = "ended" /\ sent > proposal.last
            THEN run' = proposal.kept ELSE run' = proposal.after

Failover == /\ proposal' = None
            /\ calls' = IF proposal.kind = "effect" THEN calls - 1 ELSE calls
            /\ UNCHANGED <<sent, run>>

Next == Send \/ Handle \/ Timeout \/ Process \/ Resume \/ End \/ Apply \/ Failover
Spec == Init /\ [][Next]_vars

AllProcessed == run.pc = "ended" => run.processed = sent
NoRepeat == proposal.kind = "none" => calls = run.processed
=============================================================================
