package io.raftoral.workflow.internal.access;

import io.raftoral.workflow.internal.wire.Request;
import java.util.Set;

/** What a node request or an HTTP route requires of its caller. */
public enum Permission {
  /** Finding the cluster's members and reading their status, which every kind of client does. */
  DISCOVER("a role"),
  /** Sending a large value ahead of the request that uses it. */
  UPLOAD("a role"),
  READ("the reader role"),
  /** Starting and signalling workflows. */
  START("the starter role"),
  /** An update changes a run and returns its data. */
  UPDATE("both the starter and the reader role"),
  /** Responding to a completion. */
  COMPLETE("the worker or starter role"),
  READ_TASKS("the worker or reader role"),
  WORK("the worker role"),
  OPERATE("the operator role"),
  /** Requests between members, which no role allows. */
  MEMBER("the certificate of the member that sends it");

  private final String requirement;

  Permission(String requirement) {
    this.requirement = requirement;
  }

  /** Returns what a caller needs, for error messages. */
  public String requirement() {
    return requirement;
  }

  boolean isGrantedTo(Set<AccessRole> roles) {
    boolean operator = roles.contains(AccessRole.OPERATOR);
    boolean reader = operator || roles.contains(AccessRole.READER);
    boolean starter = operator || roles.contains(AccessRole.STARTER);
    boolean worker = operator || roles.contains(AccessRole.WORKER);
    return switch (this) {
      case DISCOVER, UPLOAD -> !roles.isEmpty();
      case READ -> reader;
      case START -> starter;
      case UPDATE -> starter && reader;
      case COMPLETE -> worker || starter;
      case READ_TASKS -> worker || reader;
      case WORK -> worker;
      case OPERATE -> operator;
      case MEMBER -> false;
    };
  }

  /** Returns what a node request requires. */
  public static Permission of(Request request) {
    return RequestKind.of(request).permission();
  }
}
