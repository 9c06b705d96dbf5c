package io.raftoral.workflow.internal.access;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An authenticated client.
 *
 * @param user the verified name
 * @param credential how the name was verified, for the audit log
 * @param roles empty if the client may do nothing
 * @param tasks the only tasks that the client may take; null for all
 */
public record Caller(
    String user, String credential, Set<AccessRole> roles, @Nullable Set<String> tasks) {

  /** Returns whether the roles grant a permission. */
  public boolean has(Permission permission) {
    return permission.isGrantedTo(roles);
  }

  /** Returns the error message for a permission that the caller lacks. */
  public String denial(Permission permission) {
    return user
        + " is not authorized: this request requires "
        + permission.requirement()
        + ", but the caller has "
        + (roles.isEmpty()
            ? "none; grant it in the access file"
            : roles.stream().sorted().map(AccessRole::word).collect(Collectors.joining(",")));
  }

  /** Returns the error message if the caller may not take one of these tasks, or else null. */
  public @Nullable String taskDenial(List<String> names) {
    return tasks == null || tasks.containsAll(names)
        ? null
        : user + " is not authorized: it may ask only for the tasks " + new TreeSet<>(tasks);
  }
}
