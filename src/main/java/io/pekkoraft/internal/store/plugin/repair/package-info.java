/**
 * Deletes and replaces stored data without the entities' actors. {@code EntityChanges} makes and
 * logs each change. {@code CleanupRun} and {@code EventReplacement} first let {@code Consequences}
 * find out what it means for recoveries and projections.
 */
package io.pekkoraft.internal.store.plugin.repair;
