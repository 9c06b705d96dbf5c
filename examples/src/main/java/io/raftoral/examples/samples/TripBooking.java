package io.raftoral.examples.samples;

import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.SideEffectDefaults;
import java.util.List;

/**
 * A saga that books a hotel, a flight and a car. If one is unavailable, it cancels the earlier
 * bookings in reverse order.
 */
@DistributedWorkflow(name = "trip-booking")
@SideEffectDefaults(timeout = "10s")
public class TripBooking {
  /**
   * The trip to book.
   *
   * @param soldOut the part that the fake agency lacks: "hotel", "flight" or "car", if any
   */
  public record Trip(String city, String soldOut) {}

  /**
   * The workflow's result.
   *
   * @param bookings the final bookings
   * @param problem the reason for a failure; empty on success
   */
  public record Itinerary(List<String> bookings, String problem) {}

  /** The travel agency, which executes each idempotency key once. */
  public interface Agency {
    /** Returns the booking's reference, or throws {@link IllegalStateException} if sold out. */
    String book(String tripId, String part, Trip trip, String key);

    /** Cancels the part if it was booked, and rejects a booking that arrives later. */
    void cancelIfBooked(String tripId, String part, Trip trip, String key);
  }

  private final Agency agency;
  private final ReplicatedList<String> bookings = new ReplicatedList<>("bookings");

  TripBooking(Agency agency) {
    this.agency = agency;
  }

  public Itinerary run(Trip trip) {
    try {
      return Workflow.saga(saga -> {
        for (String part : List.of("hotel", "flight", "car")) {
          int index = bookings.size();
          // Registered first: a booking with an unknown outcome has to be cancelled too.
          saga.compensateWith(() -> cancel(part, trip, index));
          bookings.add(book(part, trip));
        }
        return new Itinerary(List.copyOf(bookings), "");
      });
    } catch (IllegalStateException e) {
      return new Itinerary(List.copyOf(bookings), String.valueOf(e.getMessage()));
    }
  }

  @SideEffect(notOn = IllegalStateException.class)
  private String book(String part, Trip trip) {
    return agency.book(Workflow.id(), part, trip, Workflow.idempotencyKey());
  }

  private void cancel(String part, Trip trip, int index) {
    undo(part, trip);
    if (index < bookings.size()) bookings.remove(index);
  }

  @SideEffect
  private void undo(String part, Trip trip) {
    agency.cancelIfBooked(Workflow.id(), part, trip, Workflow.idempotencyKey());
  }
}
