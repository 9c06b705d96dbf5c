package io.raftoral.workflow.internal.base;

/** Workflow code that the library supplies on behalf of an application, such as a job's. */
public interface LibraryCode {
  /** Returns the class that defined it, which identifies the application's release. */
  Class<?> definedBy();
}
