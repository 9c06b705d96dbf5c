package io.raftoral.workflow.payload;

import io.raftoral.workflow.bytecode.PlatformValues;
import java.util.Currency;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.module.SimpleAbstractTypeResolver;
import tools.jackson.databind.module.SimpleModule;

/**
 * Reads a set or hash map in the order of its JSON if its hash order may differ between replicas.
 * An enum, and any record that holds one, has another hash code in every JVM.
 */
final class HashOrder extends SimpleAbstractTypeResolver {
  private static final long serialVersionUID = 1L;

  /** Limits the recursion, because a record may contain itself. */
  private static final int MAX_DEPTH = 6;

  static JacksonModule module() {
    SimpleModule module = new SimpleModule("raftoral-hash-order");
    module.setAbstractTypes(new HashOrder());
    return module;
  }

  @Override
  public @Nullable JavaType findTypeMapping(DeserializationConfig config, JavaType type) {
    // Jackson reads a Set of enums as an EnumSet, and a Map as a LinkedHashMap or EnumMap.
    boolean isHashSet =
        type.hasRawClass(HashSet.class)
            || (type.hasRawClass(Set.class) && !type.getContentType().isEnumType());
    if (isHashSet && !hasStableHash(type.getContentType(), 0)) {
      return config.getTypeFactory().constructSpecializedType(type, LinkedHashSet.class);
    }
    return type.hasRawClass(HashMap.class) && !hasStableHash(type.getKeyType(), 0)
        ? config.getTypeFactory().constructSpecializedType(type, LinkedHashMap.class)
        : null;
  }

  private static boolean hasStableHash(JavaType type, int depth) {
    if (type.isRecordType()) {
      return depth < MAX_DEPTH
          && BeanFields.of(type).state().stream()
              .allMatch(field -> hasStableHash(field.getType(), depth + 1));
    }
    if (type.hasContentType()) {
      return type.hasRawClass(List.class) && hasStableHash(type.getContentType(), depth);
    }
    return type.isPrimitive()
        || type.isJavaLangObject()
        || (!type.isEnumType()
            && !type.hasRawClass(Currency.class)
            && PlatformValues.contains(type.getRawClass().getName().replace('.', '/')));
  }
}
