/**
 * Two example applications. The first is a replicated key-value store. The second is a ticket
 * office that sells seats, and has one entity for each show, which runs on Pekko Cluster Sharding
 * and persists its events in the replicated journal.
 *
 * <p>This package may depend on every package except {@code io.pekkoraft.tool.cli}. Only {@code
 * io.pekkoraft.tool.cli} depends on this package.
 */
package io.pekkoraft.tool.demo;
