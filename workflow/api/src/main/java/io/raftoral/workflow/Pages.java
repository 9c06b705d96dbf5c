package io.raftoral.workflow;

import java.util.List;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Iterates over a paginated result, fetching each page only after the previous one is consumed. */
final class Pages<P> extends Spliterators.AbstractSpliterator<P> {
  private final Function<String, P> fetchPage;
  private final Function<P, String> nextToken;
  private String token;
  private boolean exhausted;

  private Pages(String firstToken, Function<String, P> fetchPage, Function<P, String> nextToken) {
    super(Long.MAX_VALUE, Spliterator.ORDERED | Spliterator.NONNULL);
    this.token = firstToken;
    this.fetchPage = fetchPage;
    this.nextToken = nextToken;
  }

  /**
   * Returns a lazy stream of the entries of all pages.
   *
   * @param fetchPage fetches the page with the given token
   * @param nextToken extracts the next page's token from a page; empty on the last page
   */
  static <P, T> Stream<T> contents(
      String firstToken,
      Function<String, P> fetchPage,
      Function<P, List<T>> entries,
      Function<P, String> nextToken) {
    return StreamSupport.stream(new Pages<>(firstToken, fetchPage, nextToken), false)
        .flatMap(page -> entries.apply(page).stream());
  }

  @Override
  public boolean tryAdvance(Consumer<? super P> action) {
    if (exhausted) {
      return false;
    }
    P page = fetchPage.apply(token);
    token = nextToken.apply(page);
    exhausted = token.isEmpty();
    action.accept(page);
    return true;
  }
}
