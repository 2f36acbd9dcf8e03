/**
 * Detects a state that does not survive serialization, long before the first snapshot is due. Each
 * peer serializes its state in memory from time to time, and reads it back.
 */
package io.pekkoraft.internal.core.raft.feature.roundtrip;
