package io.raftoral.spring.boot;

import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.NestedConfigurationProperty;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Settings below {@code raftoral.payload-store}.
 *
 * @param directory keeps large values in this existing directory, which all processes share
 * @param s3 keeps large values in a bucket
 * @param threshold the JSON size above which a value goes to the store; 1KB to 2MB
 * @param maxValueSize the JSON size above which a value is rejected; 2MB to 256MB
 * @param backupWindow how long objects are kept for backups after their run was deleted
 */
@ConfigurationProperties(PayloadStoreProperties.PREFIX)
record PayloadStoreProperties(
    @Nullable Path directory,
    @NestedConfigurationProperty ObjectStoreProperties.@Nullable S3 s3,
    @DefaultValue("1MB") DataSize threshold,
    @DefaultValue("32MB") DataSize maxValueSize,
    @DefaultValue("30d") Duration backupWindow) {
  static final String PREFIX = "raftoral.payload-store";
}
