package io.raftoral.workflow.internal.lint.javac;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.LineMap;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import io.raftoral.workflow.lint.Severity;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.annotation.processing.Messager;
import javax.annotation.processing.ProcessingEnvironment;
import javax.tools.Diagnostic;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * Reports diagnostics at source lines. javac has discarded its syntax trees by this time, so the
 * affected files are parsed again.
 */
final class SourceDiagnostics {
  private final Trees trees;
  private final Messager messager;
  private final CompiledClasses classes;
  private final Map<JavaFileObject, Optional<Parsed>> parsed = new HashMap<>();

  /** A source file's tree, and where in the file its parts are. */
  private record Parsed(CompilationUnitTree unit, SourcePositions positions) {}

  SourceDiagnostics(ProcessingEnvironment environment, CompiledClasses classes) {
    trees = Trees.instance(environment);
    messager = environment.getMessager();
    this.classes = classes;
  }

  /**
   * Reports at a line of the source of a class; without a position if the class is not part of this
   * compilation.
   *
   * @param line 0 for the declaration of the member, or of the class if there is none
   * @param member the name of the called or declared member; may be empty
   */
  void report(Severity severity, String owner, int line, String member, String message) {
    Diagnostic.Kind kind =
        severity == Severity.ERROR ? Diagnostic.Kind.ERROR : Diagnostic.Kind.WARNING;
    print(kind, owner, line, member, message);
  }

  /** Reports a finding that must not fail the build, not even with {@code -Werror}. */
  void note(String owner, int line, String message) {
    print(Diagnostic.Kind.NOTE, owner, line, "", message);
  }

  private void print(Diagnostic.Kind kind, String owner, int line, String member, String message) {
    JavaFileObject source = classes.source(owner);
    Parsed file =
        source == null
            ? null
            : parsed.computeIfAbsent(source, SourceDiagnostics::parse).orElse(null);
    Tree node = file == null ? null : findNode(file, owner, line, member);
    if (file == null || node == null) {
      messager.printMessage(kind, message);
    } else {
      trees.printMessage(kind, message, node, file.unit);
    }
  }

  private static Optional<Parsed> parse(JavaFileObject source) {
    JavaCompiler javac = ToolProvider.getSystemJavaCompiler();
    JavacTask task = (JavacTask) javac.getTask(null, null, any -> {}, null, null, List.of(source));
    try {
      for (CompilationUnitTree unit : task.parse()) {
        return Optional.of(new Parsed(unit, Trees.instance(task).getSourcePositions()));
      }
      return Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private static @Nullable Tree findNode(Parsed file, String owner, int line, String member) {
    return line > 0
        ? new CallFinder(file, line, member).find()
        : new DeclarationFinder(owner, member).find(file.unit);
  }

  /** Finds the node to highlight on a line: the named call, or else the smallest node. */
  private static final class CallFinder extends TreeScanner<@Nullable Void, @Nullable Void> {
    private static final long NAME_MISMATCH_PENALTY = 1L << 40;

    private final Parsed file;
    private final LineMap lines;
    private final int line;
    private final String name;
    private @Nullable Tree found;
    private long lowestWeight = Long.MAX_VALUE;

    CallFinder(Parsed file, int line, String name) {
      this.file = file;
      this.line = line;
      this.name = name;
      lines = file.unit.getLineMap();
    }

    @Nullable Tree find() {
      scan(file.unit, null);
      return found;
    }

    @Override
    public @Nullable Void scan(@Nullable Tree tree, @Nullable Void none) {
      if (tree != null) {
        long start = file.positions.getStartPosition(file.unit, tree);
        long end = file.positions.getEndPosition(file.unit, tree);
        if (start >= 0 && end > start && (isOnLine(start) || isOnLine(end - 1))) {
          long weight = end - start + (isCall(tree) ? 0 : NAME_MISMATCH_PENALTY);
          if (weight < lowestWeight) {
            lowestWeight = weight;
            found = tree;
          }
        }
      }
      return super.scan(tree, null);
    }

    private boolean isOnLine(long position) {
      return lines.getLineNumber(position) == line;
    }

    private boolean isCall(Tree tree) {
      return switch (tree) {
        case MemberSelectTree select -> select.getIdentifier().contentEquals(name);
        case MemberReferenceTree reference -> reference.getName().contentEquals(name);
        case IdentifierTree identifier -> identifier.getName().contentEquals(name);
        default -> false;
      };
    }
  }

  /** Finds the declaration of a class, or of one of its fields or methods. */
  private static final class DeclarationFinder extends TreeScanner<@Nullable Void, @Nullable Void> {
    private final String simpleName;
    private final String member;
    private @Nullable Tree found;

    DeclarationFinder(String owner, String member) {
      simpleName = owner.substring(Math.max(owner.lastIndexOf('/'), owner.lastIndexOf('$')) + 1);
      this.member = member;
    }

    @Nullable Tree find(CompilationUnitTree unit) {
      scan(unit, null);
      return found;
    }

    @Override
    public @Nullable Void visitClass(ClassTree type, @Nullable Void none) {
      if (found == null && type.getSimpleName().contentEquals(simpleName)) {
        found = type;
        for (Tree each : type.getMembers()) {
          if (each instanceof VariableTree field && field.getName().contentEquals(member)
              || each instanceof MethodTree method && method.getName().contentEquals(member)) {
            found = each;
          }
        }
      }
      return super.visitClass(type, null);
    }
  }
}
