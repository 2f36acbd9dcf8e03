/** Detects unreachable nodes, and coalesces the heartbeats that several groups send to one node. */
package io.pekkoraft.internal.core.transport.liveness;
