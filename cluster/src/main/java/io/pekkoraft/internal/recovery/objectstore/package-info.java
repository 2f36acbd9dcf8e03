/**
 * The storage for backups and for the archive (the continuous backup). {@code ObjectStore} is the
 * interface. {@code DirectoryStore} implements it with files, and {@code S3Store} with an S3
 * bucket. Only this package may use the AWS SDK, which is an optional dependency.
 */
package io.pekkoraft.internal.recovery.objectstore;
