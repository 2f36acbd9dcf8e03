/**
 * Client sessions (thesis §6.3). A session ensures that a command takes effect at most once, even
 * if the client sends it repeatedly. {@code SessionTable} holds the sessions as part of the
 * replicated state, and {@code SessionEntry} defines the log entries that change them.
 *
 * <p>May depend on the value types in {@code io.pekkoraft}. Does no I/O and starts no threads.
 */
package io.pekkoraft.internal.raft.rules.session;
