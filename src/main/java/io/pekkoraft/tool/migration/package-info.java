/**
 * Copies events, snapshots and durable states from other journals into the event store, and back to
 * pekko-persistence-jdbc. {@code Import} is the one pipeline, and each journal has a {@code
 * Source}. Payloads stay serialized, so no class of the application is needed. Only the command
 * line uses this package, and its methods block.
 */
package io.pekkoraft.tool.migration;
