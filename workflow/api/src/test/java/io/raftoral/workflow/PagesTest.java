package io.raftoral.workflow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests lazy iteration over paginated results. */
class PagesTest {
  private record Page(List<Integer> numbers, String next) {}

  private static final Map<String, Page> PAGES =
      Map.of(
          "", new Page(List.of(1, 2), "b"),
          // A page may be empty although others follow, if none of its items passed the filter.
          "b", new Page(List.of(), "c"),
          "c", new Page(List.of(3), ""));

  private final List<String> requestedTokens = new ArrayList<>();

  private Stream<Integer> numbers(String from) {
    return Pages.contents(
        from,
        token -> {
          requestedTokens.add(token);
          return Objects.requireNonNull(PAGES.get(token));
        },
        Page::numbers,
        Page::next);
  }

  @Test
  void iterationReturnsTheItemsOfAllPagesInOrder() {
    assertThat(numbers("")).containsExactly(1, 2, 3);
    assertThat(numbers("b")).containsExactly(3);
    assertThat(requestedTokens).containsExactly("", "b", "c", "b", "c");
  }

  @Test
  void pagesAreFetchedLazily() {
    Stream<Integer> numbers = numbers("");
    assertThat(requestedTokens).isEmpty();

    assertThat(numbers.limit(2)).containsExactly(1, 2);
    assertThat(requestedTokens).containsExactly("");
  }
}
