/**
 * A randomized test that compares real nodes on RocksDB with a model of the expected data. The test
 * uses only the public API, except to read a view's stored offsets. It covers what the simulator
 * cannot run: RocksDB, Pekko Cluster, the scrub (background verification of stored data), erasure
 * (removal of deleted data from the files), backups and the archive (continuous backup).
 *
 * <ul>
 *   <li>{@code Plan} turns a seed into a list of {@code Step}s, and {@code Run} executes the steps.
 *   <li>{@code Nodes} is the cluster, and {@code Entity} is the application that runs on the
 *       cluster. {@code Clients} write during the steps, {@code LiveQuery} reads, and projections
 *       fill the views of {@code Tally} and {@code Trail}.
 *   <li>{@code Model} has a {@code History} for each entity, and does not depend on the nodes.
 *   <li>{@code Checks} compares the cluster with the model after each step.
 * </ul>
 *
 * <p>To test a new operation, add a record to {@code Step} and a line to {@code Plan}. To test a
 * new kind of data, add its expected value to {@code Model} and a method to {@code Checks}.
 */
package io.pekkoraft.model;
