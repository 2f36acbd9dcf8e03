package io.pekkoraft;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ModifiersTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.TreePath;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import javax.lang.model.element.Modifier;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/**
 * Checks that the public API, including the test kit, is documented. Javadoc's own check would also
 * demand a tag for each parameter, which leads to comments that repeat the name.
 */
@FullTier
class JavadocTest {
  /** The comment of each public declaration; empty if it has none. */
  private static final Map<String, String> COMMENTS = new TreeMap<>();

  @BeforeAll
  static void parse() throws IOException {
    var compiler = ToolProvider.getSystemJavaCompiler();
    try (var files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
      var sources =
          Repository.sources("src/main/java").stream()
              .filter(path -> !path.toString().matches(".*\\b(internal|tool)\\b.*"))
              .toArray(Path[]::new);
      var task =
          (JavacTask)
              compiler.getTask(null, files, null, null, null, files.getJavaFileObjects(sources));
      for (var unit : task.parse()) {
        for (var type : unit.getTypeDecls()) {
          collect(Trees.instance(task), new TreePath(new TreePath(unit), type), "");
        }
      }
    }
  }

  private static void collect(Trees trees, TreePath path, String prefix) {
    var comment = trees.getDocComment(path) == null ? "" : trees.getDocComment(path);
    var owner = path.getParentPath().getLeaf();
    if (path.getLeaf() instanceof ClassTree type && isApi(type.getModifiers(), owner)) {
      var name = prefix + type.getSimpleName();
      COMMENTS.merge(name, comment, JavadocTest::shorter);
      type.getMembers().forEach(member -> collect(trees, new TreePath(path, member), name + "."));
    } else if (path.getLeaf() instanceof MethodTree method
        && isApi(method.getModifiers(), owner)
        && !(owner.getKind() == Tree.Kind.RECORD && method.getReturnType() == null)) {
      // The comment of a record describes its constructor.
      COMMENTS.merge(prefix + method.getName(), comment, JavadocTest::shorter);
    } else if (path.getLeaf() instanceof VariableTree field
        && isApi(field.getModifiers(), owner)
        && owner.getKind() != Tree.Kind.ENUM) {
      COMMENTS.put(prefix + field.getName(), comment);
    }
  }

  /** Of several declarations with one name, an undocumented one must remain. */
  private static String shorter(String first, String second) {
    return first.length() < second.length() ? first : second;
  }

  private static boolean isApi(ModifiersTree modifiers, Tree owner) {
    var flags = modifiers.getFlags();
    var isVisible =
        flags.contains(Modifier.PUBLIC)
            || flags.contains(Modifier.PROTECTED)
            || owner.getKind() == Tree.Kind.INTERFACE && !flags.contains(Modifier.PRIVATE);
    return isVisible
        && modifiers.getAnnotations().stream()
            .noneMatch(mark -> mark.toString().matches("@(Override|InternalApi)"));
  }

  @Test
  @DisplayName("each public type, constructor, method and constant has a comment with a summary")
  void everythingIsDocumented() {
    assertThat(COMMENTS.keySet())
        .contains("RaftGroup.propose", "RaftStatus.FollowerStatus.state")
        .filteredOn(name -> COMMENTS.get(name).matches("(?s)\\s*(@.*)?"))
        .isEmpty();
  }

  @Test
  @DisplayName("each entry point has an example")
  void entryPointsHaveExamples() {
    var entryPoints =
        """
        StateMachine Raft RaftGroup RaftClient RaftAdmin RaftSettings RaftEvent Health
        RaftManagement RaftStore Backups StoredEntities ProjectionAdmin RaftReadJournal
        ArteryTls Simulation Chaos Evolution
        Linearizability
        """;
    assertThat(entryPoints.split("\\s+"))
        .filteredOn(name -> !COMMENTS.get(name).contains("<pre>{@code"))
        .isEmpty();
  }
}
