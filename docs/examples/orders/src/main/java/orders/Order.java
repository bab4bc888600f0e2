package orders;

record Order(String id, String item, int quantity) {}
