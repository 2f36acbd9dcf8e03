/**
 * The peer's handling of a slow state machine. {@code SlowHandlers} reports slow commands and
 * queries. The other classes keep leadership away from a peer with an <em>apply backlog</em>, which
 * could answer no command until it has caught up.
 */
package io.pekkoraft.internal.core.raft.feature.slow;
