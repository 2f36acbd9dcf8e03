/**
 * Keeps a group's data readable by the previous release of the library until the upgrade is
 * finalized. The leader then raises the group's format version with a log entry, so that all peers
 * begin to use the new formats at the same index.
 */
package io.pekkoraft.internal.core.raft.feature.format;
