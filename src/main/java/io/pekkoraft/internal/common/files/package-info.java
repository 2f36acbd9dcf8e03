/**
 * Creates data directories that only their owner can read, and locks them against use by a second
 * process. Writes small files atomically, with a checksum. It implements no part of Raft.
 *
 * <p>May depend on the JDK only.
 */
package io.pekkoraft.internal.common.files;
