package io.raftoral.storage.testing;

import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.AccessMode;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.FileStore;
import java.nio.file.FileSystem;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.nio.file.WatchService;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.spi.FileSystemProvider;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the default file system so that tests can imitate another's quirks. Its paths refer to the
 * real files and convert to the real path strings, which RocksDB uses.
 */
public abstract class OddFileSystem extends FileSystemProvider {
  private final FileSystem files = new Files();

  /** The same file, seen through this file system. */
  public final Path at(Path real) {
    InvocationHandler calls =
        (self, method, arguments) ->
            switch (method.getName()) {
              case "getFileSystem" -> files;
              case "toString", "hashCode", "toFile", "toUri" -> method.invoke(real);
              default -> call(real, method, arguments == null ? new Object[0] : arguments);
            };
    return (Path)
        Proxy.newProxyInstance(Path.class.getClassLoader(), new Class<?>[] {Path.class}, calls);
  }

  private @Nullable Object call(Path real, Method method, @Nullable Object[] arguments)
      throws Throwable {
    @Nullable Object[] realArguments = arguments.clone();
    for (int i = 0; i < realArguments.length; i++) {
      realArguments[i] = realArguments[i] instanceof Path path ? real(path) : realArguments[i];
    }
    try {
      Object result = method.invoke(real, realArguments);
      return result instanceof Path path ? at(path) : result;
    } catch (InvocationTargetException thrown) {
      throw thrown.getCause() == null ? thrown : thrown.getCause();
    }
  }

  /** The file as the machine's own file system sees it. */
  protected static Path real(Path path) {
    return Path.of(path.toString());
  }

  private static FileSystemProvider defaultProvider() {
    return java.nio.file.FileSystems.getDefault().provider();
  }

  @Override
  public void createLink(Path link, Path existing) throws IOException {
    defaultProvider().createLink(real(link), real(existing));
  }

  @Override
  public FileChannel newFileChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return defaultProvider().newFileChannel(real(path), options, attributes);
  }

  @Override
  public SeekableByteChannel newByteChannel(
      Path path, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    return defaultProvider().newByteChannel(real(path), options, attributes);
  }

  @Override
  public DirectoryStream<Path> newDirectoryStream(
      Path directory, DirectoryStream.Filter<? super Path> filter) throws IOException {
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> real =
        defaultProvider().newDirectoryStream(real(directory), filter)) {
      real.forEach(path -> found.add(at(path)));
    }
    return new DirectoryStream<>() {
      @Override
      public Iterator<Path> iterator() {
        return found.iterator();
      }

      @Override
      public void close() {}
    };
  }

  @Override
  public void createDirectory(Path directory, FileAttribute<?>... attributes) throws IOException {
    defaultProvider().createDirectory(real(directory), attributes);
  }

  @Override
  public void delete(Path path) throws IOException {
    defaultProvider().delete(real(path));
  }

  @Override
  public void copy(Path from, Path to, CopyOption... options) throws IOException {
    defaultProvider().copy(real(from), real(to), options);
  }

  @Override
  public void move(Path from, Path to, CopyOption... options) throws IOException {
    defaultProvider().move(real(from), real(to), options);
  }

  @Override
  public boolean isSameFile(Path one, Path other) throws IOException {
    return defaultProvider().isSameFile(real(one), real(other));
  }

  @Override
  public boolean isHidden(Path path) throws IOException {
    return defaultProvider().isHidden(real(path));
  }

  @Override
  public FileStore getFileStore(Path path) throws IOException {
    return defaultProvider().getFileStore(real(path));
  }

  @Override
  public void checkAccess(Path path, AccessMode... modes) throws IOException {
    defaultProvider().checkAccess(real(path), modes);
  }

  @Override
  public <V extends FileAttributeView> V getFileAttributeView(
      Path path, Class<V> type, LinkOption... options) {
    return defaultProvider().getFileAttributeView(real(path), type, options);
  }

  @Override
  public <A extends BasicFileAttributes> A readAttributes(
      Path path, Class<A> type, LinkOption... options) throws IOException {
    return defaultProvider().readAttributes(real(path), type, options);
  }

  @Override
  public Map<String, Object> readAttributes(Path path, String names, LinkOption... options)
      throws IOException {
    return defaultProvider().readAttributes(real(path), names, options);
  }

  @Override
  public void setAttribute(Path path, String name, Object value, LinkOption... options)
      throws IOException {
    defaultProvider().setAttribute(real(path), name, value, options);
  }

  @Override
  public String getScheme() {
    return "odd";
  }

  @Override
  public FileSystem newFileSystem(URI uri, Map<String, ?> settings) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileSystem getFileSystem(URI uri) {
    return files;
  }

  @Override
  public Path getPath(URI uri) {
    throw new UnsupportedOperationException();
  }

  private final class Files extends FileSystem {
    private final FileSystem defaultFileSystem = java.nio.file.FileSystems.getDefault();

    @Override
    public FileSystemProvider provider() {
      return OddFileSystem.this;
    }

    @Override
    public void close() {}

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public boolean isReadOnly() {
      return false;
    }

    @Override
    public String getSeparator() {
      return defaultFileSystem.getSeparator();
    }

    @Override
    public Iterable<Path> getRootDirectories() {
      return List.of();
    }

    @Override
    public Iterable<FileStore> getFileStores() {
      return defaultFileSystem.getFileStores();
    }

    @Override
    public Set<String> supportedFileAttributeViews() {
      return defaultFileSystem.supportedFileAttributeViews();
    }

    @Override
    public Path getPath(String first, String... more) {
      return at(Path.of(first, Arrays.copyOf(more, more.length)));
    }

    @Override
    public PathMatcher getPathMatcher(String pattern) {
      return defaultFileSystem.getPathMatcher(pattern);
    }

    @Override
    public UserPrincipalLookupService getUserPrincipalLookupService() {
      return defaultFileSystem.getUserPrincipalLookupService();
    }

    @Override
    public WatchService newWatchService() {
      throw new UnsupportedOperationException();
    }
  }
}
