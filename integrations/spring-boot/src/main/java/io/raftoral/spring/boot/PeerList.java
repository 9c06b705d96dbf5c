package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.internal.base.Texts;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.core.convert.TypeDescriptor;
import org.springframework.core.convert.converter.ConditionalGenericConverter;

/**
 * Marks a peer map that can also be bound from one string, as in the CLI: {@code
 * n1=host:port,n2=host:port}.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
@interface PeerList {

  /** Parses the string form. */
  final class Converter implements ConditionalGenericConverter {
    @Override
    public Set<ConvertiblePair> getConvertibleTypes() {
      return Set.of(new ConvertiblePair(String.class, Map.class));
    }

    @Override
    public boolean matches(TypeDescriptor source, TypeDescriptor target) {
      return target.hasAnnotation(PeerList.class);
    }

    @Override
    public Object convert(
        @Nullable Object source, TypeDescriptor sourceType, TypeDescriptor targetType) {
      Map<String, String> peers = new LinkedHashMap<>();
      String text = String.valueOf(source);
      for (String peer : text.isBlank() ? Set.<String>of() : Texts.items(text)) {
        int equals = peer.indexOf('=');
        if (equals <= 0) {
          throw new ConfigurationException(
              "\""
                  + peer
                  + "\" is not name=host:port; write n1=host:port,n2=host:port with all nodes");
        }
        if (peers.put(peer.substring(0, equals).strip(), peer.substring(equals + 1).strip())
            != null) {
          throw new ConfigurationException(
              "\"" + text + "\" names " + peer.substring(0, equals) + " twice");
        }
      }
      return peers;
    }
  }
}
