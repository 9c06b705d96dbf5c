package io.raftoral.workflow.internal.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.TypeRef;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests the detection of JSON property names that do not match the target class. */
class PropertyNamesTest {
  sealed interface Document {}

  record Pdf(String url, int pageCount) implements Document {}

  record Blank() implements Document {}

  record Box<T>(T content) {}

  record Aliased(@JsonAlias("page_count") int pageCount) {}

  record Named(@JsonProperty("page_count") int pageCount) {}

  @JsonIgnoreProperties(ignoreUnknown = true)
  record Lenient(int pageCount) {}

  record Extensible(int pageCount, @JsonAnySetter Map<String, Object> others) {}

  record Flat(String id, @JsonUnwrapped Named named) {}

  record Parsed(int pageCount) {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static Parsed of(Map<String, Integer> json) {
      return new Parsed(json.getOrDefault("page_count", 0));
    }
  }

  static class Bean {
    public int pageCount;
  }

  private static void check(Type type, String json) {
    byte[] bytes = Payloads.bytes(json.replace('\'', '"'));
    assertThat(Payloads.ofRequests().decode("it", type, bytes)).isNotNull();
    PropertyNames.check("it", type, bytes);
  }

  private static void assertRejected(Type type, String json, String... message) {
    assertThatThrownBy(() -> check(type, json))
        .as(json)
        .isInstanceOf(PayloadException.class)
        .hasMessageContainingAll(message);
  }

  private static void assertAccepted(Type type, String json) {
    assertThatCode(() -> check(type, json)).as(json).doesNotThrowAnyException();
  }

  @Test
  void aNameThatDiffersInCaseOrSeparatorsIsRejected() {
    for (String name :
        List.of("page_count", "PageCount", "page-count", "PAGE_COUNT", "pagecount")) {
      for (Type type : List.of(Pdf.class, Bean.class, Lenient.class, Extensible.class)) {
        assertRejected(
            type, "{'@type':'Pdf','url':'u','" + name + "':0}", name, "declares \"pageCount\"");
      }
    }
    assertRejected(Named.class, "{'pageCount':3}", "declares \"page_count\"");
  }

  @Test
  void nestedObjectsAreChecked() {
    assertRejected(
        new TypeRef<Box<Optional<Bean[]>>>() {}.type(),
        "{'content':[{'page_count':3}]}",
        "declares");
    assertRejected(
        new TypeRef<Map<String, Set<Document>>>() {}.type(),
        "{'a':[{'page_count':3,'@type':'Pdf'},{'@type':'Blank'}]}",
        "declares");
  }

  @Test
  void dataWithoutAnyDeclaredPropertyIsRejected() {
    assertRejected(Bean.class, "{'result':{'pageCount':3}}", "[result]", "none of", "[pageCount]");
    assertRejected(Document.class, "{'@type':'Pdf','error':'no font'}", "[error]", "none of");
  }

  @Test
  void anEmptyObjectIsOnlySuspicious() {
    assertAccepted(Bean.class, "{}");
    assertThat(isSuspicious(Bean.class, "{}")).isTrue();
    for (Type type : List.of(Map.class, Blank.class, Void.class, Object.class)) {
      assertThat(isSuspicious(type, "{}")).isFalse();
    }
  }

  @Test
  void anAcceptedValueThatSetsNoPropertyIsSuspicious() {
    assertThat(isSuspicious(Lenient.class, "{'error':'no font'}")).isTrue();
    assertThat(isSuspicious(Lenient.class, "{}")).isTrue();
    assertThat(isSuspicious(Bean.class, "{ }")).isTrue();
    assertThat(isSuspicious(Document.class, "{'@type':'Pdf'}")).isTrue();
    assertThat(isSuspicious(Bean[].class, "[{},{}]")).isTrue();
    assertThat(isSuspicious(Bean[].class, "[]")).isFalse();
    assertThat(isSuspicious(Bean[].class, "[{'pageCount':1},{}]")).isFalse();
    assertThat(isSuspicious(Lenient.class, "{'pageCount':0,'author':'a'}")).isFalse();
    assertThat(isSuspicious(Extensible.class, "{'author':'a'}")).isFalse();
  }

  private static boolean isSuspicious(Type type, String json) {
    return PropertyNames.check("the result", type, Payloads.bytes(json.replace('\'', '"')));
  }

  @Test
  void addedAndOmittedPropertiesAndCustomMappingsAreAccepted() {
    assertAccepted(Document.class, "{'@type':'Pdf','url':'u','author':'a'}");
    assertAccepted(Document.class, "{'@type':'Blank','author':'a'}");
    assertAccepted(Bean.class, "{'pageCount':3,'page_count':3}");
    assertAccepted(Lenient.class, "{'author':'a'}");
    assertAccepted(Extensible.class, "{'author':'a'}");
    for (Type type :
        List.of(Aliased.class, Named.class, Flat.class, Parsed.class, Map.class, Object.class)) {
      assertAccepted(type, "{'page_count':3}");
    }
  }
}
