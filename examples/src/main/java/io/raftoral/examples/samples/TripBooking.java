package io.raftoral.examples.samples;

import io.raftoral.examples.service.Outside;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.util.List;

/**
 * A saga that books a hotel, a flight and a car. If one is unavailable, it cancels the earlier
 * bookings in reverse order.
 */
@DistributedWorkflow(name = "trip-booking", edition = 2)
public class TripBooking {
  /**
   * The trip to book.
   *
   * @param soldOut the unavailable part: "hotel", "flight" or "car"; anything else for none
   */
  public record Trip(String city, String soldOut) {}

  /**
   * The workflow's result.
   *
   * @param bookings the final bookings
   * @param problem the reason for a failure; empty on success
   */
  public record Itinerary(List<String> bookings, String problem) {}

  private final Outside outside;
  private final ReplicatedList<String> bookings = new ReplicatedList<>("bookings");

  TripBooking(Outside outside) {
    this.outside = outside;
  }

  public Itinerary run(Trip trip) {
    try {
      return Workflow.saga(
          saga -> {
            for (String part : List.of("hotel", "flight", "car")) {
              // Registered first: a booking with an unknown outcome has to be cancelled too.
              saga.compensateWith(() -> cancel(part, trip));
              bookings.add(book(part, trip));
            }
            return new Itinerary(List.copyOf(bookings), "");
          });
    } catch (IllegalStateException e) {
      return new Itinerary(List.copyOf(bookings), String.valueOf(e.getMessage()));
    }
  }

  @SideEffect(retry = @Retry(attempts = 3, notOn = IllegalStateException.class))
  private String book(String part, Trip trip) {
    if (part.equals(trip.soldOut())) {
      throw new IllegalStateException("no " + part + " in " + trip.city());
    }
    return outside.ask(part + " in " + trip.city());
  }

  private void cancel(String part, Trip trip) {
    undo(part, trip);
    bookings.removeIf(each -> each.startsWith(part));
  }

  @SideEffect(retry = @Retry(attempts = 100, backoff = "1s", maxBackoff = "1h"))
  private void undo(String part, Trip trip) {
    outside.ask("no " + part + " in " + trip.city());
  }
}
