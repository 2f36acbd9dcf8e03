/**
 * Derives a list of problems, such as a missing leader or a full disk, from a peer's own view of
 * its state. Health checks and status reports show these problems to operators. The Raft paper has
 * no counterpart to this package.
 */
package io.pekkoraft.internal.core.raft.rules.diagnosis;
