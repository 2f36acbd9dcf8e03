/**
 * The read journal: turns the feeds of the groups into streams, and their positions into offsets.
 */
package io.pekkoraft.internal.store.plugin.query;
