package io.pekkoraft.internal.recovery.objectstore;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The parsed form of an S3 location, which is written as {@code
 * s3://BUCKET/PREFIX?OPTION=VALUE&...}. The options are {@code endpoint}, {@code region}, {@code
 * encryption} and {@code kms-key}.
 *
 * @param prefix the prefix of all object keys. It is either empty or ends with {@code /}
 */
record S3Address(String bucket, String prefix, Map<String, String> options) {
  private static final Pattern ADDRESS =
      Pattern.compile("s3://([\\w.-]+)((?:/[^/?\\s]+)*)/?(?:\\?(.+))?");
  private static final Pattern OPTION =
      Pattern.compile(
          "endpoint=https?://[^@\\s]+|region=[\\w-]+|encryption=(AES256|aws:kms)|kms-key=\\S+");

  static S3Address parse(String location) {
    var address = ADDRESS.matcher(location);
    require(address.matches());
    var options = new TreeMap<String, String>();
    if (address.group(3) != null) {
      for (var option : address.group(3).split("&")) {
        require(OPTION.matcher(option).matches());
        var parts = option.split("=", 2);
        options.put(parts[0], parts[1]);
      }
    }
    if (options.containsKey("kms-key")) {
      require(!"AES256".equals(options.put("encryption", "aws:kms")));
    }
    return new S3Address(address.group(1), (address.group(2) + "/").substring(1), options);
  }

  /**
   * Throws an {@link IllegalArgumentException} if {@code isValid} is false. The message does not
   * include the location, because the user may have put a secret into the location by mistake.
   */
  private static void require(boolean isValid) {
    if (!isValid) {
      throw new IllegalArgumentException(
          "The location of an archive must be a directory, or s3://BUCKET/PREFIX with any of"
              + " ?endpoint=URL&region=NAME&encryption=AES256|aws:kms&kms-key=ID. Credentials come"
              + " from the AWS SDK's usual sources, such as AWS_ACCESS_KEY_ID.");
    }
  }

  Optional<String> option(String name) {
    return Optional.ofNullable(options.get(name));
  }
}
