/**
 * The clients of a group. {@code RequestRetrier} finds the leader and retries requests (thesis
 * §6.2). {@code RaftClientActor} is the actor behind {@code RaftClient}, which numbers the commands
 * of its session (thesis §6.3).
 *
 * <p>May depend on the value types in {@code io.pekkoraft} and on {@code internal.common.util}.
 */
package io.pekkoraft.internal.group.client;
