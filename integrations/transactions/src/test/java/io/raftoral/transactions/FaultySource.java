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

  private final DataSource delegate;
  private final Runnable beforeConnection;
  private final AtomicReference<Fault> nextCommitFault = new AtomicReference<>(Fault.NONE);
  private final AtomicInteger deadConnectionCount = new AtomicInteger();

  FaultySource(DataSource delegate) {
    this(delegate, () -> {});
  }

  /** Creates a source that runs {@code beforeConnection} whenever a connection is requested. */
  FaultySource(DataSource delegate, Runnable beforeConnection) {
    this.delegate = delegate;
    this.beforeConnection = beforeConnection;
  }

  void atNextCommit(Fault fault) {
    nextCommitFault.set(fault);
  }

  /**
   * Makes the next connections fail at their first statement, like pooled connections after a
   * database restart.
   */
  void nextAreDead(int count) {
    deadConnectionCount.set(count);
  }

  @Override
  public Connection getConnection() throws SQLException {
    beforeConnection.run();
    Connection connection = delegate.getConnection();
    boolean isDead = deadConnectionCount.getAndUpdate(remaining -> Math.max(0, remaining - 1)) > 0;
    return (Connection)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Connection.class},
            (proxy, method, arguments) -> {
              if (isDead && method.getName().equals("prepareStatement")) {
                throw breakConnection(connection, "before it was used");
              }
              if (method.getName().equals("commit")) {
                switch (nextCommitFault.getAndSet(Fault.NONE)) {
                  case REQUEST_LOST -> throw breakConnection(connection, "before the commit");
                  case ANSWER_LOST -> {
                    connection.commit();
                    throw breakConnection(connection, "after the commit");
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

  private static SQLException breakConnection(Connection connection, String when)
      throws SQLException {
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
    return delegate.getLogWriter();
  }

  @Override
  public void setLogWriter(PrintWriter writer) throws SQLException {
    delegate.setLogWriter(writer);
  }

  @Override
  public void setLoginTimeout(int seconds) throws SQLException {
    delegate.setLoginTimeout(seconds);
  }

  @Override
  public int getLoginTimeout() throws SQLException {
    return delegate.getLoginTimeout();
  }

  @Override
  public Logger getParentLogger() {
    return Logger.getGlobal();
  }

  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    return delegate.unwrap(type);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) throws SQLException {
    return delegate.isWrapperFor(type);
  }
}
