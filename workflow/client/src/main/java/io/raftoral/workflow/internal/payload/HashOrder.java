package io.raftoral.workflow.internal.payload;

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
 * Reads a set or hash map in the order of its JSON if its hash order may differ between replicas or
 * builds. An enum has another hash code in every JVM, and a record's changes when it gains a
 * component.
 */
final class HashOrder extends SimpleAbstractTypeResolver {
  private static final long serialVersionUID = 1L;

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
    if (isHashSet && !hasStableHash(type.getContentType())) {
      return config.getTypeFactory().constructSpecializedType(type, LinkedHashSet.class);
    }
    return type.hasRawClass(HashMap.class) && !hasStableHash(type.getKeyType())
        ? config.getTypeFactory().constructSpecializedType(type, LinkedHashMap.class)
        : null;
  }

  private static boolean hasStableHash(JavaType type) {
    if (type.hasContentType()) {
      return type.hasRawClass(List.class) && hasStableHash(type.getContentType());
    }
    return type.isJavaLangObject()
        || (!type.isEnumType()
            && !type.hasRawClass(Currency.class)
            && PlatformValues.contains(type.getRawClass().getName().replace('.', '/')));
  }
}
