/**
 * Deletes and replaces stored data without involving the entities' actors, and writes each change
 * to the audit log. Public classes such as {@code EventSourcedCleanup} use this package directly.
 * For an operator's request, the package {@code ops.repair} first checks what impact the change
 * would have.
 */
package io.pekkoraft.internal.store.plugin.repair;
