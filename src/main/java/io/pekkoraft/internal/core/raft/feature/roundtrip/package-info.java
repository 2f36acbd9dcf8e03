/**
 * Detects that the state of a state machine cannot be serialized and deserialized, long before the
 * first snapshot is due. From time to time, each peer serializes its state in memory and reads it
 * back. This check is called a round trip.
 */
package io.pekkoraft.internal.core.raft.feature.roundtrip;
