package io.raftoral.spring.boot.books;

import org.springframework.boot.autoconfigure.SpringBootApplication;

/** A service with a database. */
@SpringBootApplication
public class BooksService {}
