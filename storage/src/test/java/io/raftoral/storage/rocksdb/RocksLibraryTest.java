package io.raftoral.storage.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RocksLibraryTest {
  @ParameterizedTest
  @CsvSource({"9,11,false", "10,0,false", "10,1,true", "11,0,true", "11,14,true", "12,1,false"})
  void onlyTheDocumentedRangeIsSupported(int major, int minor, boolean supported) {
    assertThat(RocksLibrary.isSupported(major, minor)).isEqualTo(supported);
  }
}
