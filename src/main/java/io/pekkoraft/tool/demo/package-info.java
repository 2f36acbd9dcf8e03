/**
 * Two example applications: a replicated key-value store, and a ticket office that sells seats and
 * has one entity for each show, on Pekko Cluster Sharding over the replicated journal.
 *
 * <p>May depend on every package except {@code io.pekkoraft.tool.cli}. Only {@code
 * io.pekkoraft.tool.cli} depends on this package.
 */
package io.pekkoraft.tool.demo;
