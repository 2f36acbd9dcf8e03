/**
 * Tells a node for how long its peer is the leader and has applied all earlier entries, so that the
 * application's leader actor runs only during that time.
 */
package io.pekkoraft.internal.core.raft.feature.leaderactor;
