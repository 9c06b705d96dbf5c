package io.raftoral.spring.boot.books;

import org.springframework.boot.autoconfigure.SpringBootApplication;

/**
 * The Spring Boot application of {@code TransactionsTest}, which stores orders and payments in a
 * database.
 */
@SpringBootApplication
public class BooksService {}
