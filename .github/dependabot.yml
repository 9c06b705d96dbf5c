version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: monthly
    # These projects test specific old and new versions, or measure specific releases of other systems.
    exclude-paths:
      - examples/services/**
      - benchmarks/peers/**
    groups:
      maven:
        update-types: [minor, patch]
    ignore:
      # Decision 0005.
      - dependency-name: "net.jqwik:*"
      # Later versions can break services, for the reasons in pom.xml. Ignoring by update type still allows security updates.
      - dependency-name: "io.netty:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: "org.rocksdb:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      - dependency-name: "software.amazon.awssdk:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor", "version-update:semver-patch"]
      # The build uses the oldest supported release lines of these (docs/compatibility.md).
      - dependency-name: "com.google.protobuf:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "tools.jackson*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "com.fasterxml.jackson*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "org.springframework*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "io.micrometer:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      - dependency-name: "dev.langchain4j:*"
        update-types: ["version-update:semver-major", "version-update:semver-minor"]
      # A new major version of these changes the supported range.
      - dependency-name: "org.slf4j:*"
        update-types: ["version-update:semver-major"]
      - dependency-name: "org.junit*"
        update-types: ["version-update:semver-major"]
  - package-ecosystem: npm
    directories: [/site, /workflow/console/page]
    schedule:
      interval: monthly
    groups:
      npm:
        update-types: [minor, patch]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
