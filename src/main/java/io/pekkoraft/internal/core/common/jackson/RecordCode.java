package io.pekkoraft.internal.core.common.jackson;

import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.MethodModel;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.IncrementInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.LoadInstruction;
import java.lang.classfile.instruction.ReturnInstruction;
import java.lang.classfile.instruction.StoreInstruction;
import java.lang.invoke.MethodType;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Determines from a record's bytecode that its canonical constructor and its accessors pass each
 * component through unchanged. Deserialization runs the constructor a second time, so one that
 * escapes a text or reads the clock yields a different record.
 *
 * <p>The constructor may validate and copy its arguments. Any other code counts as a change.
 */
final class RecordCode {
  /** Methods that return their only operand, or an equal copy. */
  private static final Set<String> COPIES =
      Set.of("java/util/List.copyOf", "java/util/Map.copyOf", "[B.clone");

  private static final Set<String> INSPECTIONS =
      Set.of(
          "java/util/List.size",
          "java/util/List.isEmpty",
          "java/util/Map.size",
          "java/util/Map.isEmpty");

  private RecordCode() {}

  /**
   * Returns false if the record may change a component, or if its class file is unavailable.
   *
   * @param isMutable tests whether a method that receives the component could modify it
   */
  static boolean keepsComponents(Class<?> type, Predicate<RecordComponent> isMutable)
      throws IOException {
    var methods = new LinkedHashMap<String, MethodModel>();
    try (var in = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
      if (in == null) {
        return false;
      }
      // Debug information would add labels that are no jump targets.
      var parser = ClassFile.of(ClassFile.DebugElementsOption.DROP_DEBUG);
      for (var method : parser.parse(in.readAllBytes()).methods()) {
        methods.put(method.methodName().stringValue() + method.methodType().stringValue(), method);
      }
    }
    var components = List.of(type.getRecordComponents());
    for (var component : components) {
      var accessor = methods.get(component.getName() + descriptor(component.getType()));
      if (accessor == null || !returnsField(codeOf(accessor), component)) {
        return false;
      }
    }
    var parameters = components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new);
    var constructor = methods.get("<init>" + descriptor(void.class, parameters));
    return constructor != null && assignsArguments(codeOf(constructor), components, isMutable);
  }

  private static String descriptor(Class<?> result, Class<?>... parameters) {
    return MethodType.methodType(result, parameters).toMethodDescriptorString();
  }

  private static boolean returnsField(List<CodeElement> code, RecordComponent component) {
    return code.size() == 3
        && loads(code.get(0), 0)
        && accesses(code.get(1), Opcode.GETFIELD, component)
        && code.get(2) instanceof ReturnInstruction;
  }

  private static boolean assignsArguments(
      List<CodeElement> code,
      List<RecordComponent> components,
      Predicate<RecordComponent> isMutable) {
    var bySlot = new LinkedHashMap<Integer, RecordComponent>();
    var slot = 1;
    for (var component : components) {
      bySlot.put(slot, component);
      slot += TypeKind.from(component.getType()).slotSize();
    }
    // The compiler ensures that each field is assigned once. Code ends with a return or a throw, so
    // a load is never the last element.
    for (var i = 0; i < code.size(); i++) {
      switch (code.get(i)) {
        case LoadInstruction load when load.slot() == 0 -> {
          if (code.get(i + 1) instanceof LoadInstruction argument
              && bySlot.containsKey(argument.slot())
              && accesses(code.get(i + 2), Opcode.PUTFIELD, bySlot.get(argument.slot()))) {
            i += 2;
          } else if (!nameOf(code.get(i + 1)).equals("java/lang/Record.<init>")) {
            return false;
          }
        }
        case LoadInstruction load when bySlot.containsKey(load.slot()) -> {
          if (code.get(i + 1) instanceof StoreInstruction store && store.slot() == load.slot()) {
            i++;
          } else if (isMutable.test(bySlot.get(load.slot())) && !onlyInspects(code.get(i + 1))) {
            return false;
          }
        }
        case StoreInstruction store when bySlot.containsKey(store.slot()) -> {
          return false;
        }
        case IncrementInstruction increment when bySlot.containsKey(increment.slot()) -> {
          return false;
        }
        default -> {}
      }
    }
    return true;
  }

  /**
   * Returns the instructions without those that leave an equal value on the stack. Jump targets are
   * kept, so that one branch of a conditional expression is not taken for the whole expression.
   */
  private static List<CodeElement> codeOf(MethodModel method) {
    var code = new ArrayList<CodeElement>();
    for (var element : method.code().orElseThrow()) {
      if (element instanceof InvokeInstruction call
          && nameOf(call).equals("java/util/Objects.requireNonNull")) {
        var hasMessage = call.typeSymbol().parameterCount() == 2;
        if (hasMessage && code.getLast() instanceof ConstantInstruction) {
          code.removeLast();
        } else if (hasMessage) {
          code.add(call);
        }
      } else if (element instanceof LabelTarget
          || (element instanceof Instruction it
              && it.opcode() != Opcode.CHECKCAST
              && !COPIES.contains(nameOf(it)))) {
        code.add(element);
      }
    }
    return code;
  }

  private static boolean onlyInspects(CodeElement element) {
    return INSPECTIONS.contains(nameOf(element))
        || (element instanceof Instruction it
            && Set.of(Opcode.POP, Opcode.IFNULL, Opcode.IFNONNULL, Opcode.ARRAYLENGTH)
                .contains(it.opcode()));
  }

  private static boolean loads(CodeElement element, int slot) {
    return element instanceof LoadInstruction load && load.slot() == slot;
  }

  private static boolean accesses(CodeElement element, Opcode opcode, RecordComponent component) {
    return element instanceof FieldInstruction field
        && field.opcode() == opcode
        && field.name().equalsString(component.getName());
  }

  /** Returns the name of the method that an element calls, or an empty string. */
  private static String nameOf(CodeElement element) {
    return element instanceof InvokeInstruction call
        ? call.owner().asInternalName() + "." + call.name().stringValue()
        : "";
  }
}
