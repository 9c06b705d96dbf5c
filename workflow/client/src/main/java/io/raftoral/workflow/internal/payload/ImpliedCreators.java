package io.raftoral.workflow.internal.payload;

import com.fasterxml.jackson.annotation.JsonCreator;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonPOJOBuilder;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.bean.BeanDeserializer;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedWithParams;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.introspect.PotentialCreator;
import tools.jackson.databind.module.SimpleModule;

/**
 * Reads a class through its nested builder, or a constructor whose parameters are named after its
 * fields, if Jackson finds no other way to create it. This covers Lombok's {@code @Builder} and
 * {@code @SuperBuilder}, whose {@code @Jacksonized} may generate only the annotations of Jackson 2.
 */
final class ImpliedCreators extends NopAnnotationIntrospector {
  private static final long serialVersionUID = 1L;

  static JacksonModule module() {
    return new SimpleModule("raftoral-creators") {
      private static final long serialVersionUID = 1L;

      @Override
      public void setupModule(SetupContext context) {
        context.appendAnnotationIntrospector(new ImpliedCreators());
      }
    };
  }

  @Override
  public @Nullable Class<?> findPOJOBuilder(MapperConfig<?> config, AnnotatedClass type) {
    return builderOf(type.getRawType());
  }

  @Override
  public JsonPOJOBuilder.@Nullable Value findPOJOBuilderConfig(
      MapperConfig<?> config, AnnotatedClass type) {
    Class<?> builder = type.getRawType();
    Class<?> product = builder.getDeclaringClass();
    if (product == null || builderOf(product) != builder) {
      return null;
    }
    List<String> setters =
        Stream.of(builder.getMethods())
            .filter(each ->
                each.getParameterCount() == 1 && each.getReturnType().isAssignableFrom(builder))
            .map(Method::getName)
            .toList();
    String prefix =
        Stream.of("with", "set")
            .filter(each -> setters.stream().allMatch(name -> name.matches(each + "\\p{Lu}.*")))
            .findFirst()
            .orElse("");
    return new JsonPOJOBuilder.Value("build", prefix);
  }

  /** Jackson itself uses parameter names only if a class has a single, public constructor. */
  @Override
  public @Nullable PotentialCreator findPreferredCreator(
      MapperConfig<?> config,
      AnnotatedClass type,
      List<PotentialCreator> constructors,
      List<PotentialCreator> factories,
      Optional<PotentialCreator> withoutParameters) {
    if (!(config instanceof DeserializationConfig)
        || withoutParameters.isPresent()
        || !lacksCreator(type.getRawType())) {
      return null;
    }
    Set<String> fields = new HashSet<>();
    type.fields().forEach(field -> fields.add(field.getName()));
    List<PotentialCreator> matching =
        constructors.stream()
            .filter(each ->
                Stream.of(((Constructor<?>) each.creator().getMember()).getParameters())
                    .allMatch(parameter -> fields.contains(parameter.getName())))
            .sorted(Comparator.comparingInt(PotentialCreator::paramCount).reversed())
            .toList();
    boolean isAmbiguous =
        matching.size() > 1 && matching.get(0).paramCount() == matching.get(1).paramCount();
    return matching.isEmpty() || isAmbiguous
        ? null
        : matching.getFirst().overrideMode(JsonCreator.Mode.PROPERTIES);
  }

  private static @Nullable Class<?> builderOf(Class<?> type) {
    if (!lacksCreator(type)) {
      return null;
    }
    List<Class<?>> builders =
        Stream.of(type.getDeclaredClasses()).filter(each -> builds(each, type)).toList();
    return builders.size() == 1 ? builders.getFirst() : null;
  }

  private static boolean builds(Class<?> builder, Class<?> type) {
    return !Modifier.isAbstract(builder.getModifiers())
        && Stream.of(builder.getDeclaredConstructors())
            .anyMatch(each -> each.getParameterCount() == 0)
        && Stream.of(builder.getDeclaredMethods())
            .anyMatch(each ->
                each.getName().equals("build")
                    && each.getParameterCount() == 0
                    && each.getReturnType() == type);
  }

  /**
   * Jackson mistakes the constructor of a {@code @SuperBuilder} for a creator, given a field "b".
   */
  private static boolean takesAbstractBuilder(@Nullable AnnotatedWithParams creator) {
    Class<?> parameter =
        creator != null && creator.getParameterCount() == 1
            ? creator.getRawParameterType(0)
            : Object.class;
    return Modifier.isAbstract(parameter.getModifiers())
        && parameter.getSimpleName().endsWith("Builder");
  }

  private static boolean lacksCreator(Class<?> type) {
    if (type.isRecord()
        || RoundTripCheck.isPlatform(type)
        || Throwable.class.isAssignableFrom(type)
        || ProtobufMessages.isMessage(type)
        || !Mappers.writesProperties(type)) {
      return false;
    }
    ValueDeserializer<?> reader = Mappers.deserializer(Mappers.FORMAT_2, type);
    return reader instanceof BeanDeserializer bean
        && !bean.getValueInstantiator().canCreateUsingDefault()
        && (!bean.getValueInstantiator().canCreateFromObjectWith()
            || takesAbstractBuilder(bean.getValueInstantiator().getWithArgsCreator()))
        && !bean.getValueInstantiator().canCreateUsingDelegate();
  }
}
