package io.raftoral.benchmarks.count;

/** The bytes that an operation allocates per item, with {@link #FEW} and {@link #MANY} items. */
public record Growth(String operation, long bytesWithFew, long bytesWithMany) {
  public static final int FEW = 30;
  public static final int MANY = 300;

  /** Whether an item costs at most 25% more among many. A quadratic cost would grow tenfold. */
  public boolean isLinear() {
    return bytesWithMany <= 1.25 * bytesWithFew;
  }

  String line() {
    return operation + "\t" + bytesWithFew + "\t" + bytesWithMany;
  }

  static Growth parse(String line) {
    String[] fields = line.split("\t", -1);
    return new Growth(fields[0], Long.parseLong(fields[1]), Long.parseLong(fields[2]));
  }
}
