package io.raftoral.spring.boot.test.shop;

import org.springframework.boot.autoconfigure.SpringBootApplication;

/** The Spring Boot application that the tests in this package load. */
@SpringBootApplication
class Shop {}
