/** Where backups and the archive are kept: a directory, or a bucket of S3. */
package io.pekkoraft.internal.objectstore;
