package io.pekkoraft.internal.recovery.objectstore;

import io.pekkoraft.internal.core.common.util.OptionalDependency;
import java.nio.file.Path;

/** Opens the location of an archive or a standby. A single backup is always in a directory. */
public final class ObjectStores {
  private ObjectStores() {}

  /**
   * Returns the store for a location, without accessing the location.
   *
   * @param location a directory, or {@code s3://BUCKET/PREFIX}
   * @throws IllegalArgumentException if the location is neither a directory path nor a valid S3
   *     address
   * @throws IllegalStateException if the location is in S3 and the AWS SDK is not on the class path
   */
  public static ObjectStore at(String location) {
    if (location.isBlank() || location.matches("(?is)\\W*\\w{2,}:/.*|s3:.*")) {
      var address = S3Address.parse(location);
      OptionalDependency.AWS_S3.requireFor("Archives in S3");
      return new S3Store(address, ObjectStore.REQUEST_TIMEOUT);
    }
    return new DirectoryStore(Path.of(location), CallTimeout.forFiles(ObjectStore.REQUEST_TIMEOUT));
  }
}
