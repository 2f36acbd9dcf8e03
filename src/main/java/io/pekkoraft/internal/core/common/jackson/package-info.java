/**
 * Extends Jackson so that ordinary Java values survive serialization without annotations: sealed
 * types, collections with their iteration order, and the persistent collections of the PCollections
 * library, which is an optional dependency. Start with {@code PlainValuesModule}.
 */
package io.pekkoraft.internal.core.common.jackson;
