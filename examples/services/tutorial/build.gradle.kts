plugins { application }

repositories {
  mavenCentral()
  mavenLocal()
}

dependencies {
  implementation("io.raftoral:raftoral-workflow:0.11.0")
  annotationProcessor("io.raftoral:raftoral-workflow:0.11.0") // the determinism lint
  runtimeOnly("org.slf4j:slf4j-simple:2.0.20")
  testImplementation("io.raftoral:raftoral-simulation:0.11.0")
  testImplementation("org.junit.jupiter:junit-jupiter:5.14.5")
  testRuntimeOnly("org.junit.platform:junit-platform-launcher")
}

application {
  mainClass = "com.example.tutorial.Main"
  applicationDefaultJvmArgs = listOf(
    "--enable-native-access=ALL-UNNAMED",
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn")
}

// For breakpoints and coverage. Production does not need it.
val agent = configurations.runtimeClasspath.get().filter { it.name.startsWith("raftoral-client") }

tasks.withType<JavaExec>().configureEach {
  jvmArgs("-javaagent:${agent.asPath}")
  standardInput = System.`in`
}

tasks.test {
  jvmArgs("-javaagent:${agent.asPath}")
  useJUnitPlatform()
}
