package io.pekkoraft.tool.demo;

import io.pekkoraft.ReadConsistency;
import io.pekkoraft.internal.admin.http.ConsistencyParameters;
import io.pekkoraft.internal.admin.http.EntityTags;
import io.pekkoraft.internal.admin.http.EntityTags.EntityTag;
import io.pekkoraft.internal.admin.http.IdempotencyKey;
import io.pekkoraft.internal.admin.http.Preconditions;
import io.pekkoraft.internal.admin.http.Problem;
import io.pekkoraft.internal.admin.http.ProblemException;
import io.pekkoraft.internal.common.util.Sha256;
import io.pekkoraft.javadsl.RaftGroup;
import io.pekkoraft.tool.demo.KeyValue.Created;
import io.pekkoraft.tool.demo.KeyValue.Found;
import io.pekkoraft.tool.demo.KeyValue.Get;
import io.pekkoraft.tool.demo.KeyValue.IdempotentWrite;
import io.pekkoraft.tool.demo.KeyValue.KeyReused;
import io.pekkoraft.tool.demo.KeyValue.Missing;
import io.pekkoraft.tool.demo.KeyValue.PreconditionFailed;
import io.pekkoraft.tool.demo.KeyValue.Put;
import io.pekkoraft.tool.demo.KeyValue.Remove;
import io.pekkoraft.tool.demo.KeyValue.Removed;
import io.pekkoraft.tool.demo.KeyValue.Replaced;
import io.pekkoraft.tool.demo.KeyValue.Result;
import io.pekkoraft.tool.demo.KeyValue.Write;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpEntity;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.StatusCode;
import org.apache.pekko.http.javadsl.model.StatusCodes;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.apache.pekko.http.javadsl.server.PathMatchers;
import org.apache.pekko.http.javadsl.server.Route;
import org.apache.pekko.util.ByteString;

/**
 * The HTTP route of the key-value store: PUT, GET and DELETE on {@code /kv/{key}}. A key's version
 * is its {@code ETag}. The conditions {@code If-Match} and {@code If-None-Match} are checked when a
 * write is applied. Reads are linearizable unless {@link ConsistencyParameters} say otherwise.
 */
public final class KeyValueRoute extends AllDirectives {
  /** The maximum size of a value, and therefore of a request body. */
  public static final int MAX_VALUE_BYTES = 1024 * 1024;

  private static final int MAX_KEY_BYTES = 1024;

  /**
   * The character that replaces invalid UTF-8 in a decoded path. Keys with it are rejected, because
   * different invalid keys would be decoded to the same key.
   */
  private static final char REPLACEMENT_CHARACTER = '\uFFFD';

  private final Function<Write, CompletionStage<Result>> propose;
  private final BiFunction<Get, ReadConsistency, CompletionStage<Result>> read;

  KeyValueRoute(
      Function<Write, CompletionStage<Result>> propose,
      BiFunction<Get, ReadConsistency, CompletionStage<Result>> read) {
    this.propose = propose;
    this.read = read;
  }

  /**
   * Creates the route, which must be bound by {@code RaftHttp}.
   *
   * @param group a group whose state machine is {@link IdempotentKeyValue}
   */
  public static Route of(RaftGroup group) {
    return new KeyValueRoute(group::propose, group::read).route();
  }

  Route route() {
    var kv = PathMatchers.segment("kv").slash();
    var key = kv.concat(PathMatchers.segment());
    return concat(
        path(key, this::onKey),
        path(kv, () -> complete(badRequest("The path has no key. Use /kv/{key}.").response())),
        pathPrefix(
            key.slash(),
            first ->
                complete(
                    Problem.of(
                            StatusCodes.NOT_FOUND,
                            "The key must be one segment of the path. Write a slash in a key as"
                                + " %2F.")
                        .response())));
  }

  private Route onKey(String key) {
    return concat(
        get(
            () ->
                respond(
                    request -> {
                      var get = new Get(requireValidKey(key));
                      var preconditions = Preconditions.of(request);
                      return read.apply(get, ConsistencyParameters.of(request))
                          .thenApply(result -> KeyValueResponses.forRead(preconditions, result));
                    })),
        put(
            () ->
                respond(
                    request -> {
                      var put =
                          new Put(requireValidKey(key), bodyOf(request), conditionsOf(request));
                      return write(request, put);
                    })),
        delete(
            () ->
                respond(
                    request -> {
                      var remove = new Remove(requireValidKey(key), conditionsOf(request));
                      return write(request, remove);
                    })));
  }

  private CompletionStage<HttpResponse> write(HttpRequest request, Write command) {
    var proposal =
        IdempotencyKey.of(request)
            .<Write>map(key -> new IdempotentWrite(key, RequestFingerprint.of(command), command))
            .orElse(command);
    return propose.apply(proposal).thenApply(KeyValueResponses::forWrite);
  }

  private Route respond(Function<HttpRequest, CompletionStage<HttpResponse>> handler) {
    return extractRequest(request -> completeWithFuture(handler.apply(request)));
  }

  private static String requireValidKey(String key) {
    var bytes = key.getBytes(StandardCharsets.UTF_8).length;
    if (bytes > MAX_KEY_BYTES) {
      throw new ProblemException(
          badRequest(
              "The decoded key has "
                  + bytes
                  + " bytes; a key may have at most "
                  + MAX_KEY_BYTES
                  + "."));
    }
    if (key.indexOf(REPLACEMENT_CHARACTER) >= 0) {
      throw new ProblemException(
          badRequest("The key is not valid percent-encoded UTF-8, or contains U+FFFD."));
    }
    return key;
  }

  private static Problem badRequest(String detail) {
    return Problem.of(StatusCodes.BAD_REQUEST, detail);
  }

  private static List<VersionCondition> conditionsOf(HttpRequest request) {
    return ETags.conditions(Preconditions.of(request));
  }

  /** The cast is safe, because {@code RaftHttp} has read the whole body into memory. */
  private static byte[] bodyOf(HttpRequest request) {
    return ((HttpEntity.Strict) request.entity()).getData().toArray();
  }

  /** Converts results of the state machine to HTTP responses. */
  static final class KeyValueResponses {
    private KeyValueResponses() {}

    static HttpResponse forWrite(Result result) {
      if (result instanceof Created created) {
        return withETag(StatusCodes.CREATED, created.version());
      }
      if (result instanceof Replaced replaced) {
        return withETag(StatusCodes.NO_CONTENT, replaced.version());
      }
      if (result instanceof Removed) {
        return HttpResponse.create().withStatus(StatusCodes.NO_CONTENT);
      }
      return forError(result);
    }

    /** Checks the preconditions of a read against the version that was read. */
    static HttpResponse forRead(Preconditions preconditions, Result result) {
      if (!(result instanceof Found found)) {
        return forError(result);
      }
      var version = OptionalLong.of(found.version());
      if (!holds(preconditions.ifMatch().map(ETags::ifMatch), version)) {
        return preconditionFailed(version).response();
      }
      if (!holds(preconditions.ifNoneMatch().map(ETags::ifNoneMatch), version)) {
        return withETag(StatusCodes.NOT_MODIFIED, found.version());
      }
      return withETag(StatusCodes.OK, found.version())
          .withEntity(
              HttpEntities.create(
                  ContentTypes.APPLICATION_OCTET_STREAM,
                  ByteString.fromArrayUnsafe(found.value())));
    }

    private static boolean holds(Optional<VersionCondition> condition, OptionalLong version) {
      return condition.isEmpty() || condition.get().holdsFor(version);
    }

    private static HttpResponse forError(Result result) {
      if (result instanceof Missing) {
        return Problem.of(StatusCodes.NOT_FOUND, "The key does not exist.").response();
      }
      if (result instanceof PreconditionFailed failed) {
        return preconditionFailed(failed.version()).response();
      }
      if (result instanceof KeyReused) {
        return Problem.of(
                StatusCodes.UNPROCESSABLE_CONTENT,
                "This Idempotency-Key was used for another request. Nothing was changed. Use a new"
                    + " Idempotency-Key.")
            .response();
      }
      throw new IllegalStateException(
          "The result "
              + result
              + " does not match the request: Found is a result of reads only, and Created,"
              + " Replaced and Removed are results of writes only.");
    }

    private static Problem preconditionFailed(OptionalLong version) {
      return Problem.of(
          StatusCodes.PRECONDITION_FAILED,
          version.isPresent()
              ? "The current entity tag of the key is " + ETags.tag(version.getAsLong()) + "."
              : "The key does not exist.");
    }

    private static HttpResponse withETag(StatusCode status, long version) {
      return HttpResponse.create()
          .withStatus(status)
          .addHeader(RawHeader.create("ETag", ETags.tag(version).toString()));
    }
  }

  /** Identifies the content of a write by its SHA-256 hash. */
  static final class RequestFingerprint {
    private RequestFingerprint() {}

    static String of(Write command) {
      var digest = Sha256.newDigest();
      add(digest, command.getClass().getSimpleName());
      add(digest, command.key());
      if (command instanceof Put put) {
        add(digest, put.conditions().toString());
        add(digest, put.value());
      } else if (command instanceof Remove remove) {
        add(digest, remove.conditions().toString());
      }
      return Base64.getUrlEncoder().withoutPadding().encodeToString(digest.digest());
    }

    private static void add(MessageDigest digest, String text) {
      add(digest, text.getBytes(StandardCharsets.UTF_8));
    }

    private static void add(MessageDigest digest, byte[] bytes) {
      digest.update(ByteBuffer.allocate(Integer.BYTES).putInt(bytes.length).array());
      digest.update(bytes);
    }
  }

  /** Converts versions to entity tags, and HTTP preconditions to conditions on versions. */
  static final class ETags {
    private ETags() {}

    static EntityTag tag(long version) {
      return EntityTag.strong(Long.toString(version));
    }

    static List<VersionCondition> conditions(Preconditions preconditions) {
      var conditions = new ArrayList<VersionCondition>();
      preconditions.ifMatch().map(ETags::ifMatch).ifPresent(conditions::add);
      preconditions.ifNoneMatch().map(ETags::ifNoneMatch).ifPresent(conditions::add);
      return conditions;
    }

    /** Uses strong comparison: a weak tag never matches (RFC 9110 §13.1.1). */
    static VersionCondition ifMatch(EntityTags tags) {
      return tags.any()
          ? new VersionCondition.Present()
          : new VersionCondition.OneOf(versions(tags.tags().stream().filter(tag -> !tag.weak())));
    }

    /** Uses weak comparison: a weak tag matches like the strong one (RFC 9110 §13.1.2). */
    static VersionCondition ifNoneMatch(EntityTags tags) {
      return tags.any()
          ? new VersionCondition.Absent()
          : new VersionCondition.NoneOf(versions(tags.tags().stream()));
    }

    /**
     * The versions in the tags. Tags that this server never created match no version and are left
     * out.
     */
    private static List<Long> versions(Stream<EntityTag> tags) {
      return tags.map(EntityTag::opaque).flatMap(ETags::version).toList();
    }

    private static Stream<Long> version(String opaque) {
      try {
        var version = Long.parseLong(opaque);
        return tag(version).opaque().equals(opaque) ? Stream.of(version) : Stream.empty();
      } catch (NumberFormatException notCreatedHere) {
        return Stream.empty();
      }
    }
  }
}
