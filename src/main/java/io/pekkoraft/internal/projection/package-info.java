/**
 * Projections and views, which read the events of the store and keep their offsets and rows in it.
 */
package io.pekkoraft.internal.projection;
