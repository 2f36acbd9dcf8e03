/**
 * Creates data directories that only their owner can read, and locks them against use by a second
 * process. Writes small files atomically, with a checksum. It implements no part of Raft.
 */
package io.pekkoraft.internal.core.common.files;
