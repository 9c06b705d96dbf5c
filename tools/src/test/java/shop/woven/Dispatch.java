package shop.woven;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;

/** A class with a service, a failing handler and a waiting one. */
@DistributedWorkflow
@SideEffectDefaults(timeout = "2h", retry = @Retry(attempts = 1))
public class Dispatch {
  private final Carrier carrier;
  @Replicated private String status = "";
  @Replicated private int insured;
  @Replicated private boolean closed;

  public Dispatch(Carrier carrier) {
    this.carrier = carrier;
  }

  public String run(String parcel) {
    Workflow.await(Workflow::handlersFinished);
    status = carrier.book(parcel);
    try {
      print("label");
    } catch (IllegalStateException failed) {
      status = "unlabelled " + Workflow.isStepFailure(failed);
    }
    Workflow.await(() -> closed && Workflow.handlersFinished());
    return status + " " + insured;
  }

  @SideEffect
  void print(String document) {
    throw new IllegalStateException("no paper for the " + document);
  }

  @Signal
  public void invoice() {
    print("invoice");
  }

  @Signal
  public void bookAtClose(String parcel) {
    Workflow.await(() -> closed);
    status = carrier.book(parcel);
  }

  @Update(validator = "checkAmount")
  public int insure(int amount) {
    insured += amount;
    return insured;
  }

  void checkAmount(int amount) {
    if (amount < 0) {
      throw new IllegalArgumentException("negative amount");
    }
  }

  @Signal(name = "finish")
  public void close(String word) {
    closed = true;
  }
}
