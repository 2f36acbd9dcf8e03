/**
 * Extends Jackson so that ordinary Java values survive serialization without annotations: sealed
 * types, collections with their order, and PCollections. It depends only on Jackson and, if the
 * application has it, on PCollections.
 */
package io.pekkoraft.internal.core.common.jackson;
