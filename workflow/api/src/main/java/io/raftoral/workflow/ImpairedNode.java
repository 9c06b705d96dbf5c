package io.raftoral.workflow;

/**
 * A running node that is slow, failing or drained; see {@link RaftoralClient#impairedNodes()}.
 * Later releases may add states and causes.
 *
 * @param state {@code suspect} if the node is only reported, {@code aside} if the cluster
 *     {@linkplain NodeBuilder#avoidSlowNodes moves work away} from it, {@code probation} while a
 *     small share of the workflows tests it, or {@code drained}
 * @param cause {@code disk}, {@code latency}, {@code effects}, {@code replication} or, if the node
 *     is drained, {@code operator}
 * @param message what is wrong and what to do about it, for operators
 */
public record ImpairedNode(String node, String state, String cause, String message) {}
