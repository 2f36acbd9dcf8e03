/**
 * Ensures that a peer cooperates only with the right peers. A group is assigned a new id when it is
 * bootstrapped, and a peer is assigned a random <em>incarnation</em> each time it starts with an
 * empty disk. A peer that has lost its disk, and with it its votes and entries, therefore cannot
 * return under its old identity (thesis §3.8), and two groups with the same name never mix their
 * logs.
 */
package io.pekkoraft.internal.core.raft.identity;
