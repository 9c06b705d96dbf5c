package io.raftoral.workflow.internal.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.ClientProto;
import io.raftoral.workflow.internal.wire.Request;

/** Encodes the requests for the payload store and for exported runs. */
final class StoreCodec {
  private StoreCodec() {}

  static ClientProto.StoreRequest.Builder encode(Request.OfStore request) {
    ClientProto.StoreRequest.Builder out = ClientProto.StoreRequest.newBuilder();
    switch (request) {
      case Request.PrepareUpload prepare -> out.setPrepareUpload(prepare.workflowId());
      case Request.Upload upload ->
          out.getUploadBuilder()
              .setTag(upload.tag())
              .addAllEarlierParts(upload.earlierParts())
              .setLastPart(ByteString.copyFrom(upload.lastPart()))
              .setForState(upload.forState());
      case Request.Download part ->
          out.getDownloadBuilder().setReference(part.reference()).setOffset(part.offset());
      case Request.EraseValues erase ->
          out.getEraseBuilder().setWorkflowId(erase.workflowId()).setCursor(erase.cursor());
    }
    return out;
  }

  static ClientProto.ReadExport.Builder encode(Request.ReadExport request) {
    byte[] read = ClientCodec.encode(new ClientCodec.Call(request.read(), false));
    return ClientProto.ReadExport.newBuilder()
        .setWorkflowId(request.workflowId())
        .setRun(request.run())
        .setRead(ByteString.copyFrom(read));
  }

  static Request decode(ClientProto.StoreRequest in) throws InvalidProtocolBufferException {
    return switch (in.getKindCase()) {
      case PREPARE_UPLOAD -> new Request.PrepareUpload(in.getPrepareUpload());
      case UPLOAD ->
          new Request.Upload(
              in.getUpload().getTag(),
              in.getUpload().getEarlierPartsList(),
              in.getUpload().getLastPart().toByteArray(),
              in.getUpload().getForState());
      case DOWNLOAD ->
          new Request.Download(in.getDownload().getReference(), in.getDownload().getOffset());
      case ERASE ->
          new Request.EraseValues(in.getErase().getWorkflowId(), in.getErase().getCursor());
      case KIND_NOT_SET -> throw new InvalidProtocolBufferException("it needs a newer release");
    };
  }

  static Request decode(ClientProto.ReadExport in) throws InvalidProtocolBufferException {
    if (ClientProto.Request.parseFrom(in.getRead()).hasReadExport()) {
      throw new InvalidProtocolBufferException("reads of the export cannot be nested");
    }
    Request read = ClientCodec.decodeCall(in.getRead().toByteArray()).request();
    return new Request.ReadExport(in.getWorkflowId(), in.getRun(), read);
  }
}
