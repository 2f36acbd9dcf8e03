/**
 * Derives the problems of a peer from the facts that the peer knows about itself. The Raft paper
 * has no counterpart to this package.
 */
package io.pekkoraft.internal.core.raft.rules.diagnosis;
