/**
 * Checks that the state of a state machine can be serialized and deserialized, long before the
 * first snapshot is due. From time to time, each peer serializes its state in memory and reads it
 * back, unless the state is large or is kept on disk. This check is called a round trip.
 */
package io.pekkoraft.internal.core.raft.feature.roundtrip;
