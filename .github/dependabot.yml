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
      # The reasons are in pom.xml. Ignoring by update type still allows security updates.
      - dependency-name: "com.google.protobuf:*"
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
