/**
 * Deletes and replaces stored data without the entities' actors, and logs each change. The public
 * cleanup classes use this package directly. For an operator's request, {@code ops.repair} first
 * checks the consequences.
 */
package io.pekkoraft.internal.store.plugin.repair;
