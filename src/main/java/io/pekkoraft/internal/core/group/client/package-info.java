/**
 * The clients of a group. {@code RequestRetrier} finds the leader and retries requests (thesis
 * §6.2). {@code RaftClientActor} is the actor behind {@code RaftClient}, which numbers the commands
 * of its session (thesis §6.3).
 */
package io.pekkoraft.internal.core.group.client;
