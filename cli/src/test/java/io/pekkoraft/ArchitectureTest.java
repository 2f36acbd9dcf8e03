package io.pekkoraft;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.core.domain.properties.CanBeAnnotated.Predicates.annotatedWith;
import static com.tngtech.archunit.core.domain.properties.HasName.Predicates.nameMatching;
import static com.tngtech.archunit.lang.conditions.ArchConditions.dependOnClassesThat;
import static com.tngtech.archunit.lang.conditions.ArchConditions.onlyHaveDependenciesWhere;
import static com.tngtech.archunit.lang.conditions.ArchPredicates.are;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaCodeUnit;
import com.tngtech.archunit.core.domain.JavaConstructorCall;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaMember;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.JavaType;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption.DoNotIncludeTests;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.CompositeArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.pekkoraft.javadsl.Raft;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.PKIXCertPathChecker;
import java.time.Duration;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.pekko.annotation.ApiMayChange;
import org.apache.pekko.annotation.InternalApi;
import org.apache.pekko.http.javadsl.server.AllDirectives;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.IVersionProvider;

/**
 * Checks the dependencies between packages that docs/internals/architecture.md describes, and other
 * rules for the code.
 */
@FullTier
class ArchitectureTest {
  private static final JavaClasses MAIN_CLASSES =
      new ClassFileImporter()
          .withImportOption(new DoNotIncludeTests())
          .withImportOption(location -> !location.contains("-tests.jar!"))
          .withImportOption(location -> !location.contains("/io/pekkoraft/testkit/"))
          .importPackages("io.pekkoraft");

  /** Packages with Raft's rules: functions and value classes without actors, I/O and threads. */
  private static final String PURE_PACKAGES = "io.pekkoraft.internal.core.raft.rules..";

  /** The code that the simulator replays: without threads, clocks and unordered collections. */
  private static final DescribedPredicate<JavaClass> DETERMINISTIC =
      resideInAnyPackage(
              "..internal.core.common.digest",
              "..internal.core.common.pekko",
              "..internal.core.raft..",
              "..internal.core.group.client",
              "..internal.store",
              "..internal.store.schema",
              "..internal.store.writer",
              "..internal.projection.state",
              "..internal.projection.rules")
          .and(not(resideInAPackage("..internal.core.raft.wal")));

  /** The optional dependencies, and the only packages of the library that may use each. */
  private static final Map<String, List<String>> OPTIONAL_DEPENDENCIES =
      Map.of(
          "software.amazon..",
          List.of("..internal.recovery.objectstore"),
          "org.rocksdb..",
          List.of("..store.rocksdb"),
          "io.micrometer..",
          List.of("..metrics", "..ops.plugin", "..node.journal"),
          "org.apache.pekko.cluster..",
          List.of(
              "..common.pekko",
              "..placement.cluster",
              "..internal.cluster.downing",
              "io.pekkoraft.projection.*"),
          "org.apache.pekko.http..",
          List.of("..internal.node.http..", "..management", "..ops.plugin", "..node.journal"),
          "org.apache.pekko.projection..",
          List.of("..projection.runtime", "io.pekkoraft.projection.*"),
          "org.apache.pekko.coordination..",
          List.of("io.pekkoraft.lock"),
          "org.pcollections..",
          List.of("..common.jackson"),
          "com.datastax..",
          List.of(),
          "java.sql..",
          List.of());

  private static final DescribedPredicate<JavaClass> INTERNAL =
      resideInAPackage("io.pekkoraft.internal..").as("internal types");

  static final ArchRule A_LAYER_USES_ONLY_LOWER_LAYERS =
      classes()
          .should(
              onlyHaveDependenciesWhere(
                  DescribedPredicate.describe(
                      "a layer uses itself or a lower one",
                      use ->
                          Layer.allows(
                              use.getOriginClass().getName(),
                              use.getTargetClass().getBaseComponentType().getName()))));

  static final ArchRule OPTIONAL_DEPENDENCIES_STAY_IN_THEIR_PACKAGES =
      CompositeArchRule.of(
          OPTIONAL_DEPENDENCIES.entrySet().stream()
              .map(users ->
                  noClasses()
                      .that()
                      .resideOutsideOfPackage("io.pekkoraft.tool..")
                      .and()
                      .resideOutsideOfPackages(users.getValue().toArray(String[]::new))
                      .should()
                      .dependOnClassesThat()
                      .resideInAPackage(users.getKey()))
              .toList());

  static final ArchRule THE_LOCKS_USE_ONLY_THE_PUBLIC_API =
      noClasses()
          .that()
          .resideInAPackage("io.pekkoraft.lock")
          .should()
          .dependOnClassesThat(INTERNAL)
          .orShould()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "the target is marked with @InternalApi",
                  access -> access.getTarget().isAnnotatedWith(InternalApi.class)))
          .because("they show what an application can build");

  static final ArchRule PACKAGES_FORM_NO_CYCLE =
      slices()
          .assignedFrom(
              new SliceAssignment() {
                @Override
                public SliceIdentifier getIdentifierOf(JavaClass type) {
                  return SliceIdentifier.of(type.getPackageName());
                }

                @Override
                public String getDescription() {
                  return "packages, including io.pekkoraft";
                }
              })
          .should()
          .beFreeOfCycles();

  static final ArchRule PUBLIC_SIGNATURES_NAME_NO_INTERNAL_TYPE =
      classes()
          .that()
          .resideOutsideOfPackages("io.pekkoraft.internal..", "io.pekkoraft.tool..")
          .and()
          .arePublic()
          .should(
              new ArchCondition<>("name no internal type in a public signature") {
                @Override
                public void check(JavaClass type, ConditionEvents events) {
                  Stream.concat(type.getInterfaces().stream(), type.getSuperclass().stream())
                      .forEach(parent -> check(type, type.getName(), parent, events));
                  type.getMembers().stream()
                      .filter(ArchitectureTest::isApi)
                      .forEach(member ->
                          signature(member)
                              .forEach(part -> check(type, member.getFullName(), part, events)));
                }

                private void check(
                    JavaClass type, String where, JavaType part, ConditionEvents events) {
                  part.getAllInvolvedRawTypes().stream()
                      .filter(INTERNAL)
                      .forEach(found ->
                          events.add(
                              SimpleConditionEvent.violated(
                                  type, where + " names " + found.getName())));
                }
              });

  /** The public records that are complete by their meaning, and never gain a component. */
  private static final String FIXED_VALUES =
      ".*[.](LogIndex|Term|PeerId|Effect|IndexedResult|Notification|ReadConsistency[$].*|ViewKey|ViewRow|ViewPage)";

  static final ArchRule PUBLIC_RECORDS_ARE_FIXED_OR_MARKED =
      classes()
          .that()
          .resideOutsideOfPackages("io.pekkoraft.internal..", "io.pekkoraft.tool..")
          .and()
          .arePublic()
          .and()
          .areRecords()
          .and()
          .haveNameNotMatching(FIXED_VALUES)
          .should(
              ArchCondition.from(
                  DescribedPredicate.describe(
                      "be marked with @ApiMayChange", ArchitectureTest::mayChange)))
          .because(
              "a new component breaks callers: make a result an interface, and an input a final"
                  + " class");

  private static boolean mayChange(JavaClass type) {
    return type.isAnnotatedWith(ApiMayChange.class)
        || type.getPackage().isAnnotatedWith(ApiMayChange.class)
        || type.getEnclosingClass().filter(ArchitectureTest::mayChange).isPresent();
  }

  /** The packages that docs/operations/upgrades.md promises to keep compatible. */
  private static final Set<String> STABLE_PACKAGES =
      Set.of(
          "io.pekkoraft",
          "io.pekkoraft.javadsl",
          "io.pekkoraft.cluster.javadsl",
          "io.pekkoraft.lock",
          "io.pekkoraft.persistence.javadsl",
          "io.pekkoraft.persistence.scaladsl",
          "io.pekkoraft.projection",
          "io.pekkoraft.projection.javadsl",
          "io.pekkoraft.projection.scaladsl");

  /** The types of the library that an application can name, nested ones included. */
  private static List<JavaClass> publicTypes() {
    return MAIN_CLASSES.stream()
        .filter(not(resideInAnyPackage("io.pekkoraft.internal..", "io.pekkoraft.tool..")))
        .filter(ArchitectureTest::isVisible)
        .toList();
  }

  private static boolean isVisible(JavaClass type) {
    var modifiers = type.getModifiers();
    return (modifiers.contains(JavaModifier.PUBLIC) || modifiers.contains(JavaModifier.PROTECTED))
        && type.getEnclosingClass().map(ArchitectureTest::isVisible).orElse(true);
  }

  @Test
  @DisplayName("the library has at most 194 public types, and at most 116 in its stable packages")
  void sizeOfTheApi() {
    var packages = publicTypes().stream().map(JavaClass::getPackageName).toList();

    assertThat(packages).hasSizeLessThanOrEqualTo(194).containsAll(STABLE_PACKAGES);
    assertThat(packages).filteredOn(STABLE_PACKAGES::contains).hasSizeLessThanOrEqualTo(116);
  }

  @Test
  @DisplayName("each other public package and its types have @ApiMayChange, and japicmp skips it")
  void otherPackagesMayChange() throws IOException {
    var skipped =
        Pattern.compile("<exclude>(io[.]pekkoraft[.a-z]*)</exclude>")
            .matcher(Files.readString(Path.of("all/pom.xml")))
            .results()
            .map(exclude -> exclude.group(1) + ".")
            .toList();

    for (var type : publicTypes()) {
      var mayChange = !STABLE_PACKAGES.contains(type.getPackageName());
      assertThat(type.getPackage().isAnnotatedWith(ApiMayChange.class))
          .as("%s has @ApiMayChange", type.getPackageName())
          .isEqualTo(mayChange);
      assertThat(skipped.stream().anyMatch(type.getName()::startsWith))
          .as("japicmp skips %s", type.getName())
          .isEqualTo(mayChange);
      if (mayChange && type.isTopLevelClass()) {
        // The Javadoc of a type does not show the annotations of its package.
        assertThat(type.isAnnotatedWith(ApiMayChange.class))
            .as("%s has @ApiMayChange", type.getName())
            .isTrue();
      }
    }
  }

  @Test
  @DisplayName("a member of a stable type is marked if its signature names a type that may change")
  void stableSignatures() {
    var unmarked =
        publicTypes().stream()
            .filter(type -> !mayChange(type))
            .flatMap(type -> type.getMembers().stream())
            .filter(ArchitectureTest::isApi)
            .filter(not(annotatedWith(ApiMayChange.class).or(annotatedWith(InternalApi.class))))
            .filter(member ->
                signature(member)
                    .flatMap(part -> part.getAllInvolvedRawTypes().stream())
                    .filter(resideInAPackage("io.pekkoraft.."))
                    .anyMatch(ArchitectureTest::mayChange));

    assertThat(unmarked.map(JavaMember::getFullName)).isEmpty();
  }

  @Test
  @DisplayName("no public class offers an internal factory, or any other internal static method")
  void noInternalFactories() {
    var internal =
        publicTypes().stream()
            .flatMap(type -> type.getMethods().stream())
            .filter(ArchitectureTest::isApi)
            .filter(method -> method.getModifiers().contains(JavaModifier.STATIC))
            .filter(annotatedWith(InternalApi.class));

    assertThat(internal.map(JavaMember::getFullName)).isEmpty();
  }

  static final ArchRule PUBLIC_PACKAGES_DECLARE_NULLNESS =
      classes()
          .that()
          .resideOutsideOfPackages("io.pekkoraft.internal..", "io.pekkoraft.tool..")
          .should(
              ArchCondition.from(
                  DescribedPredicate.describe(
                      "be in a package with @NullMarked",
                      type -> type.getPackage().isAnnotatedWith(NullMarked.class))));

  private static boolean isApi(JavaMember member) {
    var visible =
        member.getModifiers().contains(JavaModifier.PUBLIC)
            || member.getModifiers().contains(JavaModifier.PROTECTED);
    return visible && !member.getModifiers().contains(JavaModifier.SYNTHETIC);
  }

  private static Stream<JavaType> signature(JavaMember member) {
    return member instanceof JavaField field
        ? Stream.of(field.getType())
        : Stream.concat(
            Stream.of(((JavaCodeUnit) member).getReturnType()),
            ((JavaCodeUnit) member).getParameterTypes().stream());
  }

  /** The JDK has no sorted map that can be changed without a copy and stays immutable. */
  private static final DescribedPredicate<JavaClass> IMMUTABLE_COLLECTIONS =
      DescribedPredicate.describe(
          "Scala's immutable collections",
          type ->
              type.getName()
                  .matches(
                      "scala\\.(collection\\.(immutable\\..*|Iterator)|math\\.Ordering.*|Option|jdk\\.javaapi\\.CollectionConverters)"));

  static final ArchRule PURE_PACKAGES_USE_NO_ACTORS_IO_OR_THREADS =
      noClasses()
          .that()
          .resideInAnyPackage(PURE_PACKAGES)
          .should()
          .dependOnClassesThat(
              JavaClass.Predicates.resideInAnyPackage(
                      "org.apache.pekko..",
                      "scala..",
                      "org.slf4j..",
                      "java.io..",
                      "java.nio.file..",
                      "java.util.concurrent..")
                  .and(DescribedPredicate.not(IMMUTABLE_COLLECTIONS)))
          .because("rules are tested without actors, loggers, I/O and threads");

  static final ArchRule PURE_PACKAGES_DEPEND_ONLY_ON_PURE_PACKAGES =
      classes()
          .that()
          .resideInAnyPackage(PURE_PACKAGES)
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage(
                      "java..",
                      "com.fasterxml.jackson.annotation",
                      "io.pekkoraft",
                      "io.pekkoraft.admin",
                      "io.pekkoraft.protocol",
                      "io.pekkoraft.internal.core.common.settings",
                      "io.pekkoraft.internal.core.common.values",
                      "io.pekkoraft.internal.core.common.util")
                  .or(resideInAnyPackage(PURE_PACKAGES))
                  .or(IMMUTABLE_COLLECTIONS));

  private static final String[] PARTS_OF_A_PEER = {
    "..core.raft.role",
    "..core.raft.leader",
    "..core.raft.follower",
    "..core.raft.peer",
    "..core.raft.identity",
    "..core.raft.feature.."
  };

  static final ArchRule ONLY_THE_GROUP_LAYER_USES_THE_PARTS_OF_A_PEER =
      noClasses()
          .that()
          .resideOutsideOfPackages(PARTS_OF_A_PEER)
          .and()
          .resideOutsideOfPackage("..internal.core.group")
          .should()
          .accessClassesThat()
          .resideInAnyPackage(PARTS_OF_A_PEER);

  static final ArchRule THE_ROLES_REACH_THE_FEATURES_THROUGH_ONE_INTERFACE =
      noClasses()
          .that()
          .resideOutsideOfPackage("..core.raft.feature..")
          .and()
          // These classes create the features, stop them and report their status.
          .haveNameNotMatching(
              ".*[.]role[.](Recovering|RoleTransitions|OtherHandlers|PeerInspector).*")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("..core.raft.feature..")
          .because("the roles read like the paper, and know only PeerFeature");

  static final ArchRule THE_ROLES_HAVE_NO_BRANCHES_FOR_TESTS =
      noClasses()
          .that()
          .resideInAPackage("..core.raft.role")
          .or()
          .haveSimpleName("ElectionTimer")
          .should()
          .accessTargetWhere(
              DescribedPredicate.describe(
                  "it concerns manual time",
                  access -> access.getTarget().getFullName().matches("(?i).*(manual|InJump).*")));

  static final ArchRule ONLY_THE_TOOL_READS_A_CLOSED_WAL =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.pekkoraft.tool..")
          .and()
          .haveNameNotMatching(".*[.]ReadOnlyWal.*")
          .should()
          .dependOnClassesThat()
          .haveNameMatching(".*[.]ReadOnlyWal.*")
          .because("the library's jar lacks that class");

  static final ArchRule ONLY_ROLES_KNOW_THE_WHOLE_PEER =
      noClasses()
          .that()
          .resideInAnyPackage(
              "..core.raft.leader",
              "..core.raft.follower",
              "..core.raft.peer",
              "..core.raft.identity",
              "..core.raft.feature.*")
          .and()
          .doNotHaveSimpleName(
              "LeaderParts") // It creates the parts of a leader, as Peer does for the others.
          .should()
          .dependOnClassesThat()
          .haveFullyQualifiedName("io.pekkoraft.internal.core.raft.peer.Peer")
          .because("a part gets the other parts that it needs");

  static final ArchRule NOTHING_TESTS_THE_CLASS_OF_A_ROLE =
      classes()
          .that()
          .areAssignableTo("io.pekkoraft.internal.core.raft.role.Role")
          .should(
              ArchCondition.from(
                  DescribedPredicate.describe(
                      "not occur in instanceof",
                      role -> role.getInstanceofChecksWithTypeOfSelf().isEmpty())));

  static final ArchRule ONLY_ROLE_TRANSITIONS_CREATES_ROLES =
      noClasses()
          .that()
          .doNotHaveFullyQualifiedName("io.pekkoraft.internal.core.raft.role.RoleTransitions")
          .should()
          .callConstructorWhere(
              DescribedPredicate.describe(
                  "a role is created",
                  call ->
                      call.getTargetOwner()
                              .isAssignableTo("io.pekkoraft.internal.core.raft.role.Role")
                          && !isSuperConstructorCall(call)));

  private static boolean isSuperConstructorCall(JavaConstructorCall call) {
    return call.getOrigin().isConstructor()
        && call.getOriginOwner().getRawSuperclass().stream()
            .anyMatch(parent -> parent.equals(call.getTargetOwner()));
  }

  static final ArchRule ONLY_PEERS_AND_PLUGINS_USE_PERSISTENCE =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.pekkoraft.internal.core.raft.wal",
              "io.pekkoraft.internal.core.common.pekko",
              "io.pekkoraft.internal.store.plugin..",
              "io.pekkoraft.internal.projection.runtime",
              "io.pekkoraft.internal.projection.view",
              "io.pekkoraft.internal.core.raft.persistence",
              "io.pekkoraft.persistence..")
          .and()
          .resideOutsideOfPackage("io.pekkoraft.tool.demo")
          .and() // Its source provider names the offsets and envelopes of Persistence Query.
          .haveNameNotMatching("io[.]pekkoraft[.]projection[.]\\w+[.]RaftProjection")
          .and() // Only parses what other journals have stored.
          .doNotHaveFullyQualifiedName("io.pekkoraft.tool.migration.PekkoEnvelopes")
          .should()
          .dependOnClassesThat(resideInAPackage("org.apache.pekko.persistence.."))
          .because(
              "only PeerPersistence and the journal plugin persist; the demo is an application of"
                  + " the plugins");

  static final ArchRule THE_WAL_DOES_NOT_DEPEND_ON_RAFT =
      noClasses()
          .that()
          .resideInAnyPackage("io.pekkoraft.internal.core.raft.wal")
          .should()
          .dependOnClassesThat(
              resideInAnyPackage("io.pekkoraft..")
                  .and(not(nameMatching(".*[.](util[.]Invariant|settings[.]InternalLimits).*")))
                  .and(
                      not(
                          resideInAnyPackage(
                              "io.pekkoraft.internal.core.raft.wal",
                              "io.pekkoraft.internal.core.common.files",
                              "io.pekkoraft.internal.core.common.pekko"))));

  static final ArchRule ONLY_THE_GROUP_LAYER_OPENS_SNAPSHOT_FILES =
      classes()
          .that()
          .haveFullyQualifiedName(
              "io.pekkoraft.internal.core.raft.snapshotfile.FileSnapshotStorage")
          .should()
          .onlyBeAccessed()
          .byAnyPackage(
              "io.pekkoraft.internal.core.group", "io.pekkoraft.internal.core.raft.snapshotfile")
          .because("peers use the interface SnapshotStorage, which the simulator implements");

  static final ArchRule ONLY_IO_PACKAGES_USE_FILES =
      noClasses()
          .that()
          .resideOutsideOfPackages(
              "io.pekkoraft.admin.backup",
              "io.pekkoraft.store..",
              "io.pekkoraft.tool..",
              "io.pekkoraft.internal.node.http",
              "io.pekkoraft.internal.recovery.backup",
              "io.pekkoraft.internal.recovery.standby",
              "io.pekkoraft.internal.recovery.objectstore",
              "io.pekkoraft.internal.core.common.files",
              "io.pekkoraft.internal.core.raft.wal",
              "io.pekkoraft.internal.core.group",
              "io.pekkoraft.internal.cluster.placement.node",
              "io.pekkoraft.internal.core.raft.snapshotfile",
              "io.pekkoraft.internal.store.replica",
              "io.pekkoraft.internal.store.rocksdb",
              "io.pekkoraft.internal.core.transport.tls")
          .and() // They only pass the path of a store to the application.
          .haveNameNotMatching(".*[.](DiskStateMachine|DiskMapFormat|KeyValueStore)([$].*)?")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("java.nio.file..", "java.nio.channels..");

  static final ArchRule ONLY_THE_FILES_PACKAGE_CREATES_DIRECTORIES =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.pekkoraft.internal.core.common.files")
          .should()
          .callMethodWhere(
              DescribedPredicate.describe(
                  "a directory is created without DataDirectory",
                  call ->
                      call.getTarget()
                              .getFullName()
                              .startsWith("java.nio.file.Files.createDirector")
                          || call.getTarget().getFullName().startsWith("java.io.File.mkdir")))
          .because("DataDirectory creates directories that only their owner can access");

  /** Class files do not show Scala's {@code private[pekko]}, so such classes are listed by name. */
  private static final DescribedPredicate<JavaClass> INTERNAL_TO_PEKKO =
      resideInAPackage("org.apache.pekko..")
          .and(not(resideInAPackage("org.apache.pekko.projection..")))
          .and(
              resideInAPackage("..internal..")
                  .or(annotatedWith(InternalApi.class))
                  .or(
                      nameMatching(
                          ".*\\.(ActorCell|ActorRefWithCell|\\w+ActorRef|Mailbox|RARP|JournalProtocol.*|RecoveryPermitter.*)")));

  static final ArchRule ONLY_ONE_PACKAGE_OF_THE_LIBRARY_USES_INTERNAL_CLASSES_OF_PEKKO =
      noClasses()
          .that()
          .resideOutsideOfPackages("io.pekkoraft.internal.core.common.pekko", "io.pekkoraft.tool..")
          .should()
          .dependOnClassesThat(INTERNAL_TO_PEKKO);

  private static final DescribedPredicate<JavaClass> INTERNAL_TO_PEKKO_PROJECTION =
      nameMatching("org[.]apache[.]pekko[.]projection[.](internal[.]|Running|.*Internal).*")
          .forSubtype();

  static final ArchRule ONLY_ONE_PACKAGE_USES_INTERNAL_CLASSES_OF_PEKKO_PROJECTION =
      noClasses()
          .that()
          .resideOutsideOfPackage("io.pekkoraft.internal.projection.runtime")
          .should()
          .dependOnClassesThat(INTERNAL_TO_PEKKO_PROJECTION);

  static final ArchRule A_PEER_IS_DETERMINISTIC =
      noClasses()
          .that(DETERMINISTIC)
          .and()
          .doNotHaveFullyQualifiedName("io.pekkoraft.internal.core.raft.persistence.MemoryBudget")
          .and()
          .doNotHaveFullyQualifiedName("io.pekkoraft.internal.store.writer.PeerReplica")
          .and() // It only logs.
          .doNotHaveFullyQualifiedName(
              "io.pekkoraft.internal.core.raft.serialization.ChangedValueWarning")
          .and() // The base of the real journals; the simulator has its own.
          .doNotHaveFullyQualifiedName("io.pekkoraft.internal.core.common.pekko.DirectJournal")
          .and() // They only adapt the type of a future that the plugin completes.
          .haveNameNotMatching(
              ".*\\.(PluginFuture|Pekko2Journal|Pekko2SnapshotStore|Portable(Journal|SnapshotStore))")
          .and() // A check at the start of a real node; no peer calls it.
          .doNotHaveFullyQualifiedName("io.pekkoraft.internal.core.common.pekko.MailboxHooks")
          .should(
              dependOnClassesThat(
                  are(
                      resideInAnyPackage("java.util.concurrent..")
                          .or(resideInAPackage("java.time..").and(not(type(Duration.class))))
                          .or(type(UUID.class))
                          .or(type(Random.class))
                          .or(type(SplittableRandom.class))
                          .or(type(HashMap.class))
                          .or(type(HashSet.class))
                          .or(type(Thread.class)))))
          .because("the same seed must replay the same run: see docs/internals/simulation.md");

  static final ArchRule A_PEER_USES_NO_SYSTEM_CLOCK_OR_GLOBAL_RANDOM =
      noClasses()
          .that(DETERMINISTIC)
          .should()
          .callMethod(System.class, "nanoTime")
          .orShould()
          .callMethod(System.class, "currentTimeMillis")
          .orShould()
          .callMethod(Math.class, "random");

  static final ArchRule FORMATTED_TEXT_IS_THE_SAME_IN_EVERY_LOCALE =
      noClasses()
          .should()
          .callMethod(String.class, "format", String.class, Object[].class)
          .orShould()
          .callMethod(String.class, "formatted", Object[].class)
          .orShould()
          .callMethod(String.class, "toLowerCase")
          .orShould()
          .callMethod(String.class, "toUpperCase")
          .orShould()
          .callMethod(PrintWriter.class, "printf", String.class, Object[].class)
          .orShould()
          .callMethod(PrintStream.class, "printf", String.class, Object[].class)
          .orShould()
          .callMethod(DateTimeFormatter.class, "ofPattern", String.class)
          .because("digits and letter case depend on the locale: pass Locale.ROOT");

  private static final Set<String> MUTATING_HTTP_METHODS = Set.of("post", "put", "delete", "patch");

  static final ArchRule MUTATING_ADMIN_ROUTES_REQUIRE_THE_ADMIN_TOKEN =
      noClasses()
          .that()
          .doNotHaveFullyQualifiedName("io.pekkoraft.internal.node.http.AdminDirectives")
          .and()
          .doNotHaveFullyQualifiedName("io.pekkoraft.tool.demo.KeyValueRoute")
          .and()
          .doNotHaveFullyQualifiedName("io.pekkoraft.tool.demo.ShowsRoute")
          .should()
          .callMethodWhere(
              DescribedPredicate.describe(
                  "a route accepts POST, PUT, DELETE or PATCH",
                  call ->
                      MUTATING_HTTP_METHODS.contains(call.getName())
                          && call.getTarget().getRawParameterTypes().size() == 1
                          && call.getTargetOwner().isAssignableTo(AllDirectives.class)))
          .because("a route that changes how a group runs uses AdminDirectives.adminPost");

  static final ArchRule NO_GETTERS =
      methods()
          .that()
          .areDeclaredInClassesThat()
          .resideInAPackage("io.pekkoraft..")
          .and()
          .areDeclaredInClassesThat()
          .areNotAssignableTo(java.net.http.HttpResponse.BodySubscriber.class)
          .and()
          .areDeclaredInClassesThat()
          .areNotAssignableTo(IVersionProvider.class)
          .and()
          .areDeclaredInClassesThat()
          // Pekko and Jackson prescribe these names.
          .resideOutsideOfPackages(
              "io.pekkoraft.internal.core.common.jackson",
              "io.pekkoraft.internal.store.plugin..",
              "io.pekkoraft.internal.projection.runtime",
              "io.pekkoraft.internal.projection.view")
          .and()
          .haveNameNotMatching("getInstance|getSettings|getAll")
          .and()
          .areDeclaredInClassesThat()
          .areNotAssignableTo("org.apache.pekko.actor.ActorRef")
          .and()
          .areDeclaredInClassesThat()
          .areNotAssignableTo(LengthFieldBasedFrameDecoder.class)
          .and()
          .areDeclaredInClassesThat()
          .areNotAssignableTo(PKIXCertPathChecker.class)
          .should()
          .haveNameNotMatching("get[A-Z].*")
          .because("an accessor has the name of its value: term(), not getTerm()");

  @TestFactory
  Stream<DynamicTest> rules() {
    return Arrays.stream(ArchitectureTest.class.getDeclaredFields())
        .filter(field -> ArchRule.class.isAssignableFrom(field.getType()))
        .map(field ->
            dynamicTest(field.getName(), () -> ((ArchRule) field.get(null)).check(MAIN_CLASSES)));
  }

  @Test
  @DisplayName(
      "the architecture rules and the main classes are found, so that the checks are not vacuous")
  void notEmpty() {
    assertThat(rules()).hasSizeGreaterThan(8);
    assertThat(MAIN_CLASSES.contain(Raft.class)).isTrue();
  }

  @ParameterizedTest
  @DisplayName("the rule for layers refuses a higher layer, a sibling, and the facade of either")
  @CsvSource({
    "internal.core.group.A, internal.store.replica.B",
    "internal.store.A, internal.cluster.downing.B",
    "internal.store.writer.A, internal.projection.state.B",
    "internal.store.plugin.A, internal.projection.state.B",
    "internal.store.A, persistence.javadsl.RaftReadJournal",
    "internal.recovery.backup.A, store.javadsl.StoredEntities",
    "internal.recovery.backup.A, internal.ops.adminapi.B",
    "internal.core.raft.A, javadsl.RaftGroup"
  })
  void refusedDependencies(String user, String used) {
    assertThat(Layer.allows("io.pekkoraft." + user, "io.pekkoraft." + used)).isFalse();
  }

  /**
   * Class files do not show an import or a link that only Javadoc uses, so this test reads the
   * sources. Such a link would prevent a layer from compiling without the layers above it.
   */
  @Test
  @DisplayName("no import or Javadoc link names a type of a higher layer")
  void importsAndLinks() throws IOException {
    var upwards = new ArrayList<String>();
    for (var file : Repository.sources("src/main/java")) {
      var user =
          file.toString().replaceAll("[/\\\\]", ".").replaceAll(".*main[.]java[.]|[.]java$", "");
      importedOrLinked(Files.readString(file))
          .filter(used -> !Layer.allows(user, used))
          .forEach(used -> upwards.add(user + " names " + used));
    }

    assertThat(upwards).isEmpty();
    assertThat(importedOrLinked("import io.pekkoraft.a.A; /** {@link\n * io.pekkoraft.b.B#c} */"))
        .containsExactly("io.pekkoraft.a.A", "io.pekkoraft.b.B");
  }

  private static Stream<String> importedOrLinked(String source) {
    return Pattern.compile(
            "(?:import(?: static)?|@link(?:plain)?|@see|@throws)[\\s*]+"
                + "(io[.]pekkoraft[.](?:[a-z]+[.])*[A-Z]\\w*)")
        .matcher(source)
        .results()
        .map(name -> name.group(1));
  }

  /** ArchUnit does not see on which object a block synchronizes, so this reads the sources. */
  @Test
  @DisplayName("no monitor is shared: a class synchronizes only on itself, or on a private lock")
  void monitors() throws IOException {
    var foreign = new ArrayList<String>();
    for (var file : Repository.sources("src/main/java")) {
      foreignMonitors(Files.readString(file)).forEach(it -> foreign.add(file + ": " + it));
    }

    assertThat(foreign).isEmpty();
    assertThat(foreignMonitors("private final Database database; synchronized (database) {}"))
        .containsExactly("database");
  }

  private static Stream<String> foreignMonitors(String source) {
    return Pattern.compile("synchronized \\((.*?)\\) \\{")
        .matcher(source)
        .results()
        .map(block -> block.group(1))
        .filter(monitor -> !monitor.matches("(\\w+\\.)?this"))
        .filter(monitor ->
            !Pattern.compile(
                    "private [^;=(]*final [^;=(]* " + Pattern.quote(monitor) + " =\\s+new ")
                .matcher(source)
                .find());
  }

  @Test
  @DisplayName("the library uses no further internal types of Pekko, which any release may change")
  void internalTypesOfPekko() {
    var used =
        MAIN_CLASSES.that(not(resideInAPackage("io.pekkoraft.tool.."))).stream()
            .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
            .map(use -> use.getTargetClass().getBaseComponentType())
            .filter(INTERNAL_TO_PEKKO)
            .map(type -> type.getName().replaceAll(".*[.]|[$].*", ""));

    assertThat(used.distinct())
        .containsExactlyInAnyOrder(
            "ActorCell",
            "ActorRefWithCell",
            "ClusterCoreDaemon",
            "InternalRecipientRef",
            "JacksonSerializer",
            "JournalProtocol",
            "Mailbox",
            "RecoveryPermitter",
            // The source does not name these. Methods of the types above return them.
            "Cell",
            "Gossip",
            "Reachability",
            "InternalActorRef");
  }

  @Test
  @DisplayName("one page names each internal type of Pekko and Pekko Projection that is in use")
  void internalTypesAreDocumented() throws IOException {
    var page = Files.readString(Path.of("docs/internals/architecture.md"));
    var undocumented =
        MAIN_CLASSES.that(not(resideInAPackage("io.pekkoraft.tool.."))).stream()
            .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
            .map(use -> use.getTargetClass().getBaseComponentType())
            .filter(INTERNAL_TO_PEKKO.or(INTERNAL_TO_PEKKO_PROJECTION))
            .map(type -> type.getName().replaceAll(".*[.]|[$].*", ""))
            .filter(name -> !page.contains("`" + name + "`"));

    assertThat(undocumented.distinct()).isEmpty();
  }
}
