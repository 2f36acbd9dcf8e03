/**
 * The rules of Raft, written as functions and plain classes that use no actors, I/O or threads, so
 * that each rule can be tested on its own. The roles of a peer (one member of a Raft group) call
 * these rules and perform the resulting I/O.
 */
package io.pekkoraft.internal.core.raft.rules;
