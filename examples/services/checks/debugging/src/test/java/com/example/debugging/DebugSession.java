package com.example.debugging;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.jdi.AbsentInformationException;
import com.sun.jdi.Bootstrap;
import com.sun.jdi.ReferenceType;
import com.sun.jdi.StackFrame;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.ListeningConnector;
import com.sun.jdi.event.BreakpointEvent;
import com.sun.jdi.event.ClassPrepareEvent;
import com.sun.jdi.event.Event;
import com.sun.jdi.event.EventSet;
import com.sun.jdi.event.VMDeathEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Function;

/** A process under a debugger. Like IntelliJ IDEA, it knows classes only by their exact names. */
final class DebugSession implements AutoCloseable {
  private final Process process;
  private final Path log;
  private final VirtualMachine vm;

  /** Starts the process that {@code command} returns for a JDWP option, suspended. */
  DebugSession(Path directory, Function<String, ProcessBuilder> command) throws Exception {
    ListeningConnector connector =
        Bootstrap.virtualMachineManager().listeningConnectors().stream()
            .filter(each -> each.transport().name().equals("dt_socket"))
            .findFirst()
            .orElseThrow();
    var arguments = connector.defaultArguments();
    arguments.get("localAddress").setValue("127.0.0.1");
    arguments.get("timeout").setValue("240000");
    String address = connector.startListening(arguments);
    log = Files.createTempFile(directory, "process", ".log");
    process =
        command
            .apply("-agentlib:jdwp=transport=dt_socket,server=n,suspend=y,address=" + address)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      vm = connector.accept(arguments);
    } catch (IOException e) {
      close();
      throw new AssertionError(output(), e);
    } finally {
      connector.stopListening(arguments);
    }
    // The start event.
    vm.eventQueue().remove();
  }

  /**
   * Resumes the process until it reaches the first line of a source file that contains {@code
   * code}.
   */
  StackFrame runTo(String className, Path source, String code) throws Exception {
    int line =
        1
            + (int)
                Files.readAllLines(source).stream().takeWhile(each -> !each.contains(code)).count();
    var prepare = vm.eventRequestManager().createClassPrepareRequest();
    prepare.addClassFilter(className);
    prepare.enable();
    for (ReferenceType loaded : vm.classesByName(className)) {
      setBreakpoint(loaded, line);
    }
    vm.resume();
    for (EventSet events; (events = vm.eventQueue().remove(120_000)) != null; events.resume()) {
      for (Event event : events) {
        if (event instanceof ClassPrepareEvent prepared) {
          setBreakpoint(prepared.referenceType(), line);
        } else if (event instanceof BreakpointEvent hit) {
          vm.eventRequestManager().deleteAllBreakpoints();
          return hit.thread().frame(0);
        } else if (event instanceof VMDeathEvent) {
          throw new AssertionError("ended before " + code + "\n" + output());
        }
      }
    }
    throw new AssertionError("did not stop at " + code + "\n" + output());
  }

  private void setBreakpoint(ReferenceType type, int line) throws AbsentInformationException {
    type.locationsOfLine(line)
        .forEach(each -> vm.eventRequestManager().createBreakpointRequest(each).enable());
  }

  void suspend() {
    vm.suspend();
  }

  void hotSwap(String className, byte[] file) {
    vm.redefineClasses(Map.of(vm.classesByName(className).getFirst(), file));
  }

  void type(String line) throws IOException {
    process.outputWriter().append(line).append('\n').flush();
  }

  /** Resumes the process until it has printed {@code text}. */
  void runUntilOutput(String text) {
    vm.resume();
    await()
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(() -> assertTrue(output().contains(text), output()));
  }

  String output() throws IOException {
    return Files.readString(log);
  }

  /** Kills the process, like an IDE's stop button. */
  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.destroyForcibly().onExit().join();
  }
}
