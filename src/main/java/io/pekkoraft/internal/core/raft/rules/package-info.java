/** Raft's rules as functions and value classes, without actors, I/O and threads. */
package io.pekkoraft.internal.core.raft.rules;
