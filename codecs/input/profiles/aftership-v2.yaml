# The profile aftership, with the time at which a parcel was delivered in place of the
# time at which AfterShip reported that.
#
# The carrier supplies shipment_delivery_date, and may leave out the offset or the time of
# day. The time of the report then counts, unless a profile extends this one with a zone.
#
# DELIVERED is protected, because an earlier step may be reported after the parcel has arrived.
name: aftership-v2
extends: aftership
protect: {DELIVERED: 6h}
event:
  closed_at: {DELIVERED: msg.shipment_delivery_date}
