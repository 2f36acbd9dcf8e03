/**
 * The single writer of a group of the event store. It runs beside the group's leader, decides
 * requests by the rules, and replicates their mutations in batches. The fence of the store refuses
 * the batches of a deposed writer. Threads and clocks are injected, so it runs in the simulator.
 */
package io.pekkoraft.internal.store.writer;
