/**
 * The records that implement the public interfaces for statuses and results. Applications see only
 * the interfaces, so a record component can be added to a record without breaking applications.
 * {@code RecordJson} writes and reads these and other records as JSON.
 *
 * <p>The package also contains {@code KeyType} and {@code ValueType}, which encode the keys and
 * index values of views (read models that the library maintains in its event store).
 */
package io.pekkoraft.internal.core.common.values;
