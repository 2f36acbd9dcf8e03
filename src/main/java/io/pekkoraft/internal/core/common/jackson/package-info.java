/**
 * Extends Jackson so that ordinary Java values survive serialization without annotations: sealed
 * types, collections with their iteration order, and the persistent collections of the PCollections
 * library. Start with {@code PlainValuesModule}. The package depends only on Jackson and, if it is
 * on the application's classpath, on PCollections.
 */
package io.pekkoraft.internal.core.common.jackson;
