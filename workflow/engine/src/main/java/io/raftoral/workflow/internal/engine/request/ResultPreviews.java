package io.raftoral.workflow.internal.engine.request;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.bytecode.DeclaredNames;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import io.raftoral.workflow.internal.engine.cluster.WorkflowTypes;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.payload.DecodingErrors;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.SuppliedValues;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Request.CompleteStep.Preview;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/**
 * Checks a result that an operator is about to supply against the step's declared type. The run's
 * thread checks it again, and alone knows the type of a step that no method declares.
 */
record ResultPreviews(EngineConfig config, WorkflowTypes types, StateReader reader) {

  Answer answer(Request.CompleteStep request) {
    RunInfo.checkId(request.workflowId());
    RunInfo run = reader.info(request.workflowId());
    if (run == null) {
      throw RequestErrors.unknownWorkflow(request.workflowId());
    }
    Type type = declaredType(types.find(run.type(), run.version()), request.step());
    Preview preview =
        type == null
            ? new Preview(null, null)
            : new Preview(
                type == Void.class ? "void" : type.getTypeName(), problem(request, run, type));
    return new Answer.Answered(Payloads.ofRequests().encode("a response", Preview.class, preview));
  }

  private static @Nullable Type declaredType(@Nullable WorkflowType<?, ?> workflow, String step) {
    if (workflow == null || !(workflow.code() instanceof DeclaredNames declared)) {
      return null;
    }
    Type type = declared.resultType(step);
    return type == void.class ? Void.class : type;
  }

  private @Nullable String problem(Request.CompleteStep request, RunInfo run, Type type) {
    String step = request.step();
    byte[] json =
        RequestValues.open(config.envelopes(), "the result of step " + step, request.json());
    try {
      var _ = SuppliedValues.canonical(run.payloads(), run.payloads(), step, type, json);
      return null;
    } catch (PayloadException wrongType) {
      return DecodingErrors.forSender(wrongType, config.envelopes(), request.json());
    }
  }
}
