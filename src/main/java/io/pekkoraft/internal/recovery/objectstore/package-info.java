/**
 * Where backups and the archive are kept. {@code ObjectStore} is the interface, which {@code
 * DirectoryStore} implements with files, and {@code S3Store} with a bucket. Only this package may
 * use the AWS SDK, which is an optional dependency.
 */
package io.pekkoraft.internal.recovery.objectstore;
