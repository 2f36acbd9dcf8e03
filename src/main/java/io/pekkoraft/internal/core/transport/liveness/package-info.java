/**
 * Detects unreachable nodes by pinging them, and combines the heartbeats that several Raft groups
 * send to the same node into one message.
 */
package io.pekkoraft.internal.core.transport.liveness;
