/**
 * File system utilities for the directories in which a node stores its data. The classes create
 * directories that only their owner can read, lock them against use by a second process, and write
 * small files atomically with a checksum. The package implements no part of Raft.
 */
package io.pekkoraft.internal.core.common.files;
