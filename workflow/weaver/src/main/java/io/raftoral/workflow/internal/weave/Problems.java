package io.raftoral.workflow.internal.weave;

import java.lang.classfile.ClassModel;

/** Collects the validation errors of a workflow class. */
@FunctionalInterface
interface Problems {
  /**
   * Reports an error.
   *
   * @param member the name of the field or method, empty for the class itself
   */
  void add(ClassModel owner, String member, String message);
}
