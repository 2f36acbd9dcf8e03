/**
 * Copies events, snapshots and durable states between the tables of pekko-persistence-jdbc and the
 * event store. Payloads stay serialized, so no class of the application is needed. Only the command
 * line uses this package, and its methods block.
 */
package io.pekkoraft.tool.migration;
