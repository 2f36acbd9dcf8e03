/**
 * Implements the writer, the single actor that executes the requests to one Raft group of the event
 * store. The writer runs on the node of the group's leader. It validates each request against the
 * local replica, and replicates the resulting puts and deletes in numbered batches. The group's
 * state machine rejects the batches of a deposed writer (see {@code Fence}). {@code WriterSession}
 * explains the design. Threads and clocks are injected, so the writer also runs in the simulator
 * that the tests use.
 */
package io.pekkoraft.internal.store.writer;
