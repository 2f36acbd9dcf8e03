/**
 * Makes sure that a peer only works with the right peers. A group gets a random id when it is
 * founded, and each peer gets a random incarnation with each new disk. A peer that has lost its
 * disk therefore cannot return under its old identity (thesis §3.8), and two groups with the same
 * name never mix their logs.
 */
package io.pekkoraft.internal.core.raft.identity;
