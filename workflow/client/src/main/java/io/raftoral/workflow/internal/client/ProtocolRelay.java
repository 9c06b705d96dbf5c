package io.raftoral.workflow.internal.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.payload.LargeValues;
import io.raftoral.workflow.internal.payload.Payloads;
import io.raftoral.workflow.internal.payload.ValueReference;
import io.raftoral.workflow.internal.payload.ValueRelay;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Transfers large values through nodes, in parts that fit into a request. Uploaded parts are kept
 * in the payload store, so any node can serve any request.
 */
public class ProtocolRelay implements ValueRelay {
  private static final int PART_BYTES = 2 << 20;

  private final Function<Request, Answer> nodes;
  private volatile boolean replacesStore;

  /** Takes a function that sends a request and throws if it is refused. */
  public ProtocolRelay(Function<Request, Answer> nodes, boolean replacesStore) {
    this.nodes = nodes;
    this.replacesStore = replacesStore;
  }

  private byte[] ask(Request request) {
    return ProtocolClient.expected(Answer.Answered.class, nodes.apply(request)).json();
  }

  @Override
  public boolean replacesStore() {
    return replacesStore;
  }

  @Override
  public UploadPolicy policy(String workflowId) {
    try {
      var policy = ClientProto.UploadPolicy.parseFrom(ask(new Request.PrepareUpload(workflowId)));
      return new UploadPolicy(
          policy.getTag(), policy.getEncrypted(), policy.getMaxValueBytes(), policy.getRelay());
    } catch (InvalidProtocolBufferException malformed) {
      throw new PayloadException("the node's upload policy cannot be read", malformed);
    } catch (RaftoralException failed) {
      throw LargeValues.uploadNotRelayed(failed);
    }
  }

  /** Returns the response to {@link Request.PrepareUpload}. */
  public static Answer response(UploadPolicy policy) {
    return new Answer.Answered(
        ClientProto.UploadPolicy.newBuilder()
            .setTag(policy.tag())
            .setRelay(policy.relay())
            .setEncrypted(policy.encrypted())
            .setMaxValueBytes(policy.maxValueBytes())
            .build()
            .toByteArray());
  }

  @Override
  public byte[] upload(String tag, byte[] json, boolean temporary, UnaryOperator<byte[]> seal) {
    List<String> parts = new ArrayList<>();
    for (int from = 0; ; from += PART_BYTES) {
      int length = Math.min(PART_BYTES, json.length - from);
      byte[] part =
          seal.apply(
              ByteBuffer.allocate(1 + length).put((byte) ' ').put(json, from, length).array());
      try {
        if (from + length == json.length) {
          return ask(new Request.Upload(tag, parts, part, isMember() && !temporary));
        }
        parts.add(Payloads.text(ask(new Request.Upload(tag, List.of(), part, false))));
      } catch (RaftoralException failed) {
        throw LargeValues.uploadNotRelayed(failed);
      }
    }
  }

  @Override
  public byte[] download(String what, ValueReference reference) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    try {
      byte[] part;
      do {
        part = ask(new Request.Download(Payloads.text(reference.encode()), content.size()));
        content.writeBytes(part);
      } while (part.length == PART_BYTES);
    } catch (RefusedException refused) {
      throw LargeValues.downloadNotRelayed(what + " (object " + reference.name() + ")", refused);
    }
    // The cluster's store has an object that this process could not find in its own.
    replacesStore = true;
    return content.toByteArray();
  }

  /** Returns the response to {@link Request.Download}. */
  public static Answer part(byte[] object, int offset) {
    int from = Math.clamp(offset, 0, object.length);
    return new Answer.Answered(
        Arrays.copyOfRange(object, from, Math.min(object.length, from + PART_BYTES)));
  }
}
