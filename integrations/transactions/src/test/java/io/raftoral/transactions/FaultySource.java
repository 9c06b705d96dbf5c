package io.raftoral.transactions;

import java.io.PrintWriter;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLNonTransientConnectionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Logger;
import javax.sql.DataSource;

/** A data source whose connections can fail at commit or on first use. */
final class FaultySource implements DataSource {
  /** What goes wrong with the next commit. */
  enum Fault {
    NONE,
    /** The commit never reaches the database. */
    REQUEST_LOST,
    /** The database commits, but its response is lost. */
    ANSWER_LOST
  }

  private final DataSource real;
  private final Runnable beforeConnection;
  private final AtomicReference<Fault> next = new AtomicReference<>(Fault.NONE);
  private final AtomicInteger dead = new AtomicInteger();

  FaultySource(DataSource real) {
    this(real, () -> {});
  }

  /** Creates a source that runs {@code beforeConnection} whenever a connection is requested. */
  FaultySource(DataSource real, Runnable beforeConnection) {
    this.real = real;
    this.beforeConnection = beforeConnection;
  }

  void atNextCommit(Fault fault) {
    next.set(fault);
  }

  /**
   * Makes the next connections fail at their first statement, like pooled connections after a
   * database restart.
   */
  void nextAreDead(int count) {
    dead.set(count);
  }

  @Override
  public Connection getConnection() throws SQLException {
    beforeConnection.run();
    Connection connection = real.getConnection();
    boolean isDead = dead.getAndUpdate(left -> Math.max(0, left - 1)) > 0;
    return (Connection)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Connection.class},
            (proxy, method, arguments) -> {
              if (isDead && method.getName().equals("prepareStatement")) {
                throw lost(connection, "before it was used");
              }
              if (method.getName().equals("commit")) {
                switch (next.getAndSet(Fault.NONE)) {
                  case REQUEST_LOST -> throw lost(connection, "before the commit");
                  case ANSWER_LOST -> {
                    connection.commit();
                    throw lost(connection, "after the commit");
                  }
                  case NONE -> {}
                }
              }
              try {
                return method.invoke(connection, arguments);
              } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
              }
            });
  }

  private static SQLException lost(Connection connection, String when) throws SQLException {
    connection.rollback();
    connection.close();
    return new SQLNonTransientConnectionException("connection reset " + when, "08006");
  }

  @Override
  public Connection getConnection(String user, String password) throws SQLException {
    return getConnection();
  }

  @Override
  public PrintWriter getLogWriter() throws SQLException {
    return real.getLogWriter();
  }

  @Override
  public void setLogWriter(PrintWriter writer) throws SQLException {
    real.setLogWriter(writer);
  }

  @Override
  public void setLoginTimeout(int seconds) throws SQLException {
    real.setLoginTimeout(seconds);
  }

  @Override
  public int getLoginTimeout() throws SQLException {
    return real.getLoginTimeout();
  }

  @Override
  public Logger getParentLogger() {
    return Logger.getGlobal();
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    return real.unwrap(type);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) throws SQLException {
    return real.isWrapperFor(type);
  }
}
