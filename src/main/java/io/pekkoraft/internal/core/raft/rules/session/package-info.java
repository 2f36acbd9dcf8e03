/**
 * Client sessions (thesis §6.3). A session ensures that a command takes effect at most once, even
 * if the client sends it repeatedly. {@code SessionTable} holds the sessions as part of the
 * replicated state, and {@code SessionEntry} defines the log entries that change them.
 */
package io.pekkoraft.internal.core.raft.rules.session;
