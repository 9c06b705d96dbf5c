package io.raftoral.workflow.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Suppresses findings of the determinism lint in the annotated class, method or constructor, and
 * documents why that is safe.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD, ElementType.CONSTRUCTOR})
public @interface AllowNondeterminism {
  /**
   * Explains why every replica still computes the same result. The lint reports a suppression whose
   * reason is blank.
   */
  String reason();

  /**
   * The IDs of the rules to suppress, which the lint prints in brackets. If empty, all rules are
   * suppressed.
   */
  String[] rules() default {};

  /**
   * Whether to suppress findings in the code that the method calls as well, wherever that code is
   * declared.
   */
  boolean callees() default false;
}
