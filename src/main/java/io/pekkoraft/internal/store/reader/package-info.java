/**
 * Merges the feeds of the groups into one order, for all queries of a node. The queries share one
 * watch of each group and one memory budget. Runs no application code, and only the tasks of one
 * host, so the simulator can replay it. See docs/internals/decisions/event-store.md.
 */
package io.pekkoraft.internal.store.reader;
