/**
 * The actors and threads on which a peer calls the application's state machine, so that a handler
 * that blocks delays neither Raft nor other groups. The package knows nothing about Raft: it runs
 * jobs, returns their results to the peer, and stops them.
 */
package io.pekkoraft.internal.core.common.handler;
